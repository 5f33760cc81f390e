// Replaces the clocks and the connection id counter with deterministic ones (--wrap; see tests/CMakeLists.txt).
#include <cstdint>

#include "core/base/ids.h"
#include "tests/sim/os/process.h"

using namespace kz::sim;

namespace {

kz::TimePoint simulated_now() {
  if (Process* process = Process::current()) return process->clock();
  return World::current()->now;
}

}  // namespace

extern "C" {

// std::chrono::steady_clock::now() and system_clock::now(). Both return a single nanosecond count.
int64_t __real__ZNSt6chrono3_V212steady_clock3nowEv();
int64_t __wrap__ZNSt6chrono3_V212steady_clock3nowEv() {
  return World::current() ? simulated_now().ns : __real__ZNSt6chrono3_V212steady_clock3nowEv();
}
int64_t __real__ZNSt6chrono3_V212system_clock3nowEv();
int64_t __wrap__ZNSt6chrono3_V212system_clock3nowEv() {
  if (!World::current()) return __real__ZNSt6chrono3_V212system_clock3nowEv();
  return World::current()->wall_ms(simulated_now()) * 1'000'000;
}

// kz::net::next_conn_id()
kz::ConnId __wrap__ZN2kz3net12next_conn_idEv() { return ++World::current()->next_conn; }

}  // extern "C"
