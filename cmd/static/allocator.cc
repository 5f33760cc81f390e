// Linked only into the static binary, which uses jemalloc. With glibc's allocator, the failover of a controller with
// 60,000 partitions takes almost twice as long.
//
// The rest of kz calls two functions that only glibc's allocator has. They are defined here, because the linker would
// otherwise add that allocator too.
#include <jemalloc/jemalloc.h>
#include <malloc.h>
#include <sys/resource.h>

#include <initializer_list>
#include <string_view>

// narenas: by default there are four arenas for each core, so an idle server would be larger on a large machine.
// thp: where transparent huge pages are always on, as on CentOS, each arena would take memory in steps of 2 MiB.
const char* malloc_conf = "narenas:8,thp:never";

// jemalloc reads more options from the variable MALLOC_CONF before its first allocation. The linker's --wrap sends that
// call here. The variable itself is not used: it is often set for a JVM, and prof:true would abort a static binary.
//
// jemalloc normally retains free address space. That counts against `ulimit -d` and `ulimit -v`, from which the servers
// derive their memory budgets, so clients could make an allocation fail. It is unmapped only under such a limit,
// because each hole takes one of the 65,530 mappings that a process may have.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming): the linker dictates these names.
extern "C" const char* __real_secure_getenv(const char* name);
extern "C" const char* __wrap_secure_getenv(const char* name) {
  if (std::string_view(name) != "MALLOC_CONF") return __real_secure_getenv(name);
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA}) {
    rlimit limit{};
    if (::getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) return "retain:false";
  }
  return nullptr;
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

// Returns the free pages of all arenas to the system.
int malloc_trim(size_t) noexcept {
  static_assert(MALLCTL_ARENAS_ALL == 4096);
  return mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0) == 0 ? 1 : 0;
}

// The tools' settings for glibc do not apply. jemalloc reuses freed memory, and returns what stays unused.
int mallopt(int, int) noexcept { return 0; }
