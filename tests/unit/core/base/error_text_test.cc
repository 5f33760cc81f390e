#include "core/base/error_text.h"

#include <doctest/doctest.h>

#include <cerrno>

using namespace kz;

TEST_CASE("error_text uses the system's message if there is no specific error code") {
  CHECK(error_text({Errc::kIo, "open", ELOOP}) == "Too many levels of symbolic links");
  CHECK(error_text({Errc::kTooManyOpenFiles, "open", EMFILE}) == "Too many open files");
  CHECK(error_text({Errc::kIo, "log directory is offline", 0}) == "input/output error");
  CHECK(error_text({Errc::kPermission, "open", EACCES}) == "permission denied");
  CHECK(error_text({Errc::kCorrupt, "snapshot: magic", 4}) == "corrupt data on disk");
}
