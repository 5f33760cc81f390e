// The CPUs available to the process, as its affinity mask and each kind of cgroup limit them.
#include <doctest/doctest.h>
#include <sched.h>

#include <algorithm>

#include "cmd/process/control_group.h"
#include "tests/sim/lib/sim_disk.h"

namespace kz::server {
namespace {

TEST_CASE("available CPUs: the lowest limit of cgroup v2, rounded up") {
  sim::SimDisk disk{1};
  const unsigned all = available_cpus(disk);
  disk.put("/proc/self/cgroup", "0::/system.slice/kz.service\n");
  disk.put("/sys/fs/cgroup/system.slice/kz.service/cpu.max", "max 100000\n");
  CHECK(available_cpus(disk) == all);
  disk.put("/sys/fs/cgroup/system.slice/kz.service/cpu.max", "150000 100000\n");
  CHECK(available_cpus(disk) == std::min(all, 2U));
  disk.put("/sys/fs/cgroup/system.slice/cpu.max", "5000 10000\n");
  CHECK(available_cpus(disk) == 1);
}

TEST_CASE("available CPUs: a container's cgroup v1 is mounted as the root") {
  sim::SimDisk disk{1};
  const unsigned all = available_cpus(disk);
  disk.put("/proc/self/cgroup", "6:cpuset:/other\n5:cpu,cpuacct:/docker/1\n");
  disk.put("/sys/fs/cgroup/cpu/other/cpu.cfs_quota_us", "1000\n");
  disk.put("/sys/fs/cgroup/cpu/other/cpu.cfs_period_us", "100000\n");
  disk.put("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
  disk.put("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
  CHECK(available_cpus(disk) == all);
  disk.put("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "100000\n");
  CHECK(available_cpus(disk) == 1);
}

TEST_CASE("available CPUs: the affinity mask") {
  cpu_set_t before{}, one{};
  REQUIRE(::sched_getaffinity(0, sizeof before, &before) == 0);
  CPU_SET(static_cast<size_t>(::sched_getcpu()), &one);
  REQUIRE(::sched_setaffinity(0, sizeof one, &one) == 0);
  sim::SimDisk disk{1};
  CHECK(available_cpus(disk) == 1);
  ::sched_setaffinity(0, sizeof before, &before);
  CHECK(available_cpus(disk) == static_cast<unsigned>(CPU_COUNT(&before)));
}

}  // namespace
}  // namespace kz::server
