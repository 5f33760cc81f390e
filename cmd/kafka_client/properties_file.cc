#include "cmd/kafka_client/properties_file.h"

#include "cmd/environment/config_file.h"
#include "cmd/process/wait_policy.h"
#include "core/text/copy_mistakes.h"
#include "core/text/properties.h"
#include "core/text/trailing_comment.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

// Prints the hints for each file once.
void report_copy_mistakes(const std::string& path, const std::vector<Property>& properties) {
  if (!wait_policy().reports) return;
  for (const Property& p : properties) {
    std::string advice = property_advice(p.key, p.value);
    const auto comment = is_secret_key(p.key) ? std::nullopt : find_trailing_comment(p.value);
    if (advice.empty() && comment && comment->after_space) advice = kTrailingCommentMessage;
    if (!advice.empty()) hint_once(path + ":" + std::to_string(p.line) + ": " + advice);
  }
}

}  // namespace

std::expected<std::map<std::string, std::string>, ToolError> read_properties_file(const std::string& path) {
  const auto text = storage::posix_fs().read_file(path);
  if (!text) return std::unexpected(unreadable_file(path, text.error()));
  const auto properties = decode_config_file(path, *text);
  if (!properties) {
    const bool malformed = properties.error().code == Errc::kMalformed;
    return std::unexpected(ToolError(
        "java.lang.IllegalArgumentException", malformed ? "Malformed \\uxxxx encoding." : properties.error().what(),
        malformed ? properties.error().what() : properties.error().remedy, ToolErrc::kInvalidArgument));
  }
  report_copy_mistakes(path, *properties);
  return to_map(*properties);
}

}  // namespace kz::cmd
