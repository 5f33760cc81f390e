// The memory available to the process, as /proc and /sys report it in each kind of container.
#include "cmd/process/memory_limits.h"

#include <doctest/doctest.h>

#include "tests/sim/lib/sim_disk.h"

using namespace kz;

namespace {

constexpr int64_t kMiB = 1 << 20;

struct Machine {
  Machine() { disk.put("/proc/meminfo", "MemTotal:        8388608 kB\nMemFree:  100 kB\n"); }
  int64_t memory() { return server::available_memory(disk) / kMiB; }
  sim::SimDisk disk{1};
};

}  // namespace

TEST_CASE("available memory: the minimum of the machine's memory and the cgroup limits") {
  Machine m;
  CHECK(m.memory() == 8192);
  m.disk.put("/proc/self/cgroup", "0::/system.slice/kz.service\n");
  m.disk.put("/sys/fs/cgroup/system.slice/kz.service/memory.max", "max\n");
  CHECK(m.memory() == 8192);
  m.disk.put("/sys/fs/cgroup/system.slice/memory.max", "1073741824\n");  // the parent slice
  CHECK(m.memory() == 1024);
  m.disk.put("/sys/fs/cgroup/memory.max", "268435456\n");  // a container's own group is its root
  CHECK(m.memory() == 256);
  CHECK(server::request_memory_limit(m.disk) == 32 * kMiB);
}

TEST_CASE("available memory: control groups of version 1") {
  Machine m;
  m.disk.put("/proc/self/cgroup", "5:cpu,cpuacct:/docker/1\n4:memory:/docker/1\n1:name=systemd:/docker/1\n");
  m.disk.put("/sys/fs/cgroup/memory/memory.limit_in_bytes", "536870912\n");
  CHECK(m.memory() == 512);
  m.disk.put("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");  // unlimited
  CHECK(m.memory() == 8192);
}

TEST_CASE("available memory: no limit without /proc and /sys") {
  sim::SimDisk disk(1);
  CHECK(server::available_memory(disk) == 0);
  CHECK(server::request_memory_limit(disk) == 0);
}
