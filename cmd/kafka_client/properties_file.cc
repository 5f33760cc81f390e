#include "cmd/kafka_client/properties_file.h"

#include <filesystem>
#include <mutex>
#include <set>

#include "cmd/cli/command.h"
#include "cmd/process/wait_policy.h"
#include "core/base/guarded.h"
#include "core/text/copy_mistakes.h"
#include "core/text/properties.h"
#include "core/text/trailing_comment.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

// A command reads its client properties several times, but a pipe such as <(...) yields them only once.
Result<std::string> read_once_if_pipe(const std::string& path) {
  static std::mutex mutex;
  static std::map<std::string, std::string> pipes;
  const std::lock_guard lock(mutex);
  if (const auto known = pipes.find(path); known != pipes.end()) return known->second;
  auto text = storage::posix_fs().read_file(path);
  std::error_code ignored;
  if (text && !std::filesystem::is_regular_file(path, ignored)) pipes[path] = *text;
  return text;
}

// Prints the hints for each file once.
void report_copy_mistakes(const std::string& path, const std::vector<Property>& properties) {
  static Guarded<std::set<std::string>> reported;
  if (!wait_policy().reports || !reported.with([&](auto& paths) { return paths.insert(path).second; })) return;
  for (const Property& p : properties) {
    std::string advice = property_advice(p.key, p.value);
    const auto comment = is_secret_key(p.key) ? std::nullopt : find_trailing_comment(p.value);
    if (advice.empty() && comment && comment->after_space) advice = kTrailingCommentMessage;
    if (!advice.empty()) hint(path + ":" + std::to_string(p.line) + ": " + advice);
  }
}

}  // namespace

std::expected<std::map<std::string, std::string>, ToolError> read_properties_file(const std::string& path) {
  auto text = read_once_if_pipe(path);
  if (!text) return std::unexpected(unreadable_file(path, text.error()));
  auto properties = parse_properties(*text);
  if (!properties) {
    return std::unexpected(ToolError("java.lang.IllegalArgumentException", "Malformed \\uxxxx encoding.",
                                     path + ":" + std::to_string(properties.error().detail),
                                     ToolErrc::kInvalidArgument));
  }
  report_copy_mistakes(path, *properties);
  return to_map(*properties);
}

}  // namespace kz::cmd
