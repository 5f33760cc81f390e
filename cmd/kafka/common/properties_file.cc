#include "cmd/kafka/common/properties_file.h"

#include "core/base/error_text.h"
#include "core/text/properties.h"
#include "storage/fs.h"

namespace kz::cmd {

std::expected<std::map<std::string, std::string>, JavaException> read_properties_file(const std::string& path) {
  auto text = storage::posix_fs().read_file(path);
  if (!text) {
    const bool missing = text.error().code == Errc::kNotFound;
    return std::unexpected(
        JavaException{missing ? "java.nio.file.NoSuchFileException" : "java.io.IOException",
                      path,
                      {},
                      missing ? "there is no file " + path : "cannot read " + path + ": " + error_text(text.error())});
  }
  auto properties = parse_properties(*text);
  if (!properties) {
    return std::unexpected(JavaException{"java.lang.IllegalArgumentException",
                                         "Malformed \\uxxxx encoding.",
                                         {},
                                         path + ":" + std::to_string(properties.error().detail),
                                         ToolErrc::kInvalidArgument});
  }
  return to_map(*properties);
}

}  // namespace kz::cmd
