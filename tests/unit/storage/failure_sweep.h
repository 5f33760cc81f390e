// Runs a test repeatedly with its n-th file operation failing, for every n and for each error code that does not
// indicate corruption.
#pragma once
#include <doctest/doctest.h>

#include "storage/open_files.h"
#include "tests/sim/lib/sim_disk.h"

namespace kz::test {

struct DiskFault {
  Errc code;
  int64_t n;
  bool reached = false;

  template <class Work>
  auto during(sim::SimDisk& disk, Work work) {
    disk.count_stats();
    disk.open_files().close_idle(SIZE_MAX);
    disk.open_files().set_limit(1);  // forces nearly every access to open a file
    const int64_t before = disk.operations();
    disk.fail_nth_operation(n, code);
    auto result = work();
    disk.fail_nth_operation(0);
    reached = disk.operations() - before >= n;
    return result;
  }
};

// test(DiskFault&) must call during() exactly once.
template <class Test>
void sweep_failures(Test test) {
  for (const Errc code : {Errc::kIo, Errc::kTooManyOpenFiles, Errc::kPermission}) {
    for (DiskFault fault{code, 1};; ++fault.n) {
      INFO("operation ", fault.n, ": ", std::string(errc_text(code)));
      test(fault);
      if (!fault.reached) break;
    }
  }
}

}  // namespace kz::test
