#include "core/base/error_text.h"

#include <cstring>
#include <string_view>

namespace kz {

std::string error_text(const Error& error) {
  if (std::string_view(error.what) == "read_file") {  // see FileSystem::read_file()
    if (error.code == Errc::kMalformed) return "the file is encoded as UTF-16, not as UTF-8";
    return "the file is larger than the limit of " + std::to_string(error.detail >> 20) + " MiB";
  }
  // For these codes, `detail` holds the errno.
  const bool general = error.code == Errc::kIo || error.code == Errc::kTooManyOpenFiles;
  if (general && error.detail != 0) return std::strerror(static_cast<int>(error.detail));
  return errc_text(error.code);
}

}  // namespace kz
