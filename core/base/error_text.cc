#include "core/base/error_text.h"

#include <cstring>

namespace kz {

std::string error_text(const Error& error) {
  // For these codes, `detail` holds the errno.
  const bool general = error.code == Errc::kIo || error.code == Errc::kTooManyOpenFiles;
  if (general && error.detail != 0) return std::strerror(static_cast<int>(error.detail));
  return errc_text(error.code);
}

}  // namespace kz
