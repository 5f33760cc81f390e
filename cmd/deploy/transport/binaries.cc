#include "cmd/deploy/transport/binaries.h"

#include <elf.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <map>
#include <mutex>
#include <string_view>
#include <utility>

#include "cmd/deploy/model/binary_requests.h"
#include "cmd/deploy/system/files.h"
#include "cmd/deploy/system/subprocess.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

// Every kz binary contains this string, in the format of what(1). It gives the version of a binary that cannot run on
// this machine. The pointer is volatile, so that the compiler keeps the string whole and makes no partial copy of it.
const char* const volatile kVersionMarker = "@(#)kz " KZ_VERSION;

// Returns "" if the content has no marker.
std::string embedded_version(const std::string& content) {
  const std::string_view own = kVersionMarker;
  const std::string_view prefix = own.substr(0, own.find(' ') + 1);
  const void* found = ::memmem(content.data(), content.size(), prefix.data(), prefix.size());
  return found == nullptr ? "" : static_cast<const char*>(found) + prefix.size();
}

struct ElfProcessor {
  uint16_t machine;
  std::string_view name;  // a prefix of `uname -m`
};
constexpr ElfProcessor kElfProcessors[] = {{EM_X86_64, "x86_64"}, {EM_AARCH64, "aarch64"}, {EM_PPC64, "ppc64"},
                                           {EM_S390, "s390x"},    {EM_RISCV, "riscv64"},   {EM_ARM, "arm"}};

// Returns "" for a processor that is not in the table.
std::string_view processor_of(const LoadedBinary& loaded) {
  const auto byte = [&loaded](size_t position) { return static_cast<unsigned char>(loaded.content[position]); };
  constexpr size_t kAt = offsetof(Elf64_Ehdr, e_machine);
  const int machine = byte(EI_DATA) == ELFDATA2LSB ? byte(kAt) | byte(kAt + 1) << 8 : byte(kAt) << 8 | byte(kAt + 1);
  const auto* entry = std::ranges::find(kElfProcessors, machine, &ElfProcessor::machine);
  return entry == std::end(kElfProcessors) ? "" : entry->name;
}

bool fits_processor(const LoadedBinary& loaded, const std::string& processor) {
  return processor.starts_with(processor_of(loaded));
}

std::unexpected<Failure> no_binary_for(const std::string& processor, const std::string& reason) {
  return failure(fmt::format("there is no kz binary for the processor {}: {}", processor, reason),
                 fmt::format("download the release for it, and name it in cluster.toml: kz.{} = \"PATH\"", processor));
}

}  // namespace

Fallible<const LoadedBinary*> load_binary(const std::string& path) {
  static std::mutex mutex;
  static std::map<std::string, LoadedBinary> cache;
  const std::lock_guard lock(mutex);
  if (const auto known = cache.find(path); known != cache.end()) return &known->second;

  constexpr const char* kRemedy =
      "set `kz` in cluster.toml to the path of a kz binary, or remove it to install this one";
  if (::access(path.c_str(), R_OK) != 0) {
    return failure(fmt::format("cannot read the binary {}: {}", path, std::strerror(errno)), kRemedy);
  }
  std::string content = read_text(path, kBinaryBytesMax).value_or("");
  std::string version = embedded_version(content);
  if (content.size() < sizeof(Elf64_Ehdr) || !content.starts_with(ELFMAG) || version.empty()) {
    return failure(path + " is not a kz binary", kRemedy);
  }
  LoadedBinary& loaded = cache[path];
  loaded.binary = Binary{.path = path,
                         .sha256 = sha256_hex(content),
                         .version = std::move(version),
                         .size_bytes = static_cast<int64_t>(content.size())};
  loaded.content = std::move(content);
  return &loaded;
}

Fallible<const LoadedBinary*> load_own_binary(const std::string& processor) {
  static const std::string kPath = own_executable();
  KZ_TRY(const LoadedBinary* own, load_binary(kPath));
  return fits_processor(*own, processor) ? own : nullptr;
}

Fallible<const LoadedBinary*> load_spec_binary(const ClusterSpec& cluster, const std::string& processor) {
  auto entry = cluster.binaries.find(processor);
  if (entry == cluster.binaries.end()) entry = cluster.binaries.find("");
  if (entry == cluster.binaries.end()) {
    KZ_TRY(const LoadedBinary* own, load_own_binary(processor));
    if (own == nullptr) return no_binary_for(processor, "the running kz was built for another one");
    return own;
  }
  KZ_TRY(const LoadedBinary* loaded, load_binary(entry->second));
  if (fits_processor(*loaded, processor)) return loaded;
  return no_binary_for(processor, fmt::format("{} was built for {}", entry->second, processor_of(*loaded)));
}

}  // namespace kz::deploy
