#include "cmd/cli/argument_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "cmd/cli/option_table.h"
#include "cmd/environment/system_properties.h"
#include "core/text/copy_mistakes.h"
#include "core/zk/config/jvm_flags.h"

namespace kz::cmd {
namespace {

std::string option_value_advice(const Command& command, const Option& option, std::string_view value) {
  const std::string_view name = option.name;
  if (value.starts_with("--") && option_named_by(command, value) != nullptr && !value.contains('=')) {
    return fmt::format("{} is read as the value of {}; put the value between them", value, option.spelled());
  }
  const bool address = name.contains("server") || name.contains("zookeeper") || name == "broker-list";
  if (address && value.ends_with(',')) return "the list of addresses ends at a space; remove the space after the comma";
  if (name == "bootstrap-server" && value.contains('/') && !value.contains("://")) {
    return "only ZooKeeper's address has a chroot; remove it, and use the broker's port, usually 9092";
  }
  // These values can be any text, such as a separator, a filter or a password.
  const bool free_text = option.kind == ArgKind::kString && command.grammar == Grammar::kPlain && !address &&
                         !name.contains("topic") && !name.contains("config");
  if (free_text || name.contains("separator") || name.contains("delimiter")) return {};
  if (name.contains("prop") || is_secret_key(value) || is_secret_key(name)) {
    const size_t end = std::min(value.find('='), value.find("＝"));
    return end == std::string_view::npos ? "" : lookalike_advice(value.substr(0, end + (value[end] == '=' ? 0 : 3)));
  }
  return value_advice(value);
}

}  // namespace

std::string argument_advice(const Invocation& invocation) {
  const Command& command = *invocation.command;
  const bool raw = command.grammar == Grammar::kRaw;
  const Option* pending = nullptr;  // the option that takes the next argument
  size_t words = 0;
  for (size_t i = 0; i < invocation.args.size(); ++i) {
    const std::string& word = invocation.args[i];
    const std::string meant = without_lookalikes(word);
    const size_t indent = std::min(meant.find_first_not_of(' '), meant.size());
    std::string advice;
    if (pending != nullptr) {
      advice = option_value_advice(command, *std::exchange(pending, nullptr), word);
    } else if (!raw && (word.starts_with(" -") || word == " " || word == "\\")) {
      advice = "a \\ continues a command only as the last character of a line; remove it, or the space after it";
    } else if (meant.substr(indent).starts_with('-')) {
      const Option* option = option_named_by(command, word);
      const size_t equals = word.find('=');
      if (option == nullptr) {
        advice = lookalike_advice(word.substr(0, equals));
        option = option_named_by(command, meant.substr(indent));
        if (option != nullptr && !advice.empty()) advice += ", and write " + option->spelled();
      } else if (equals != std::string::npos) {
        advice = option_value_advice(command, *option, word.substr(equals + 1));
      } else if (option->kind != ArgKind::kFlag && option->kind != ArgKind::kOptional) {
        pending = option;
      }
    } else if (command.grammar != Grammar::kPlain && !is_secret_key(word) && (!raw || ++words <= 2)) {
      advice = value_advice(word);
    }
    if (!advice.empty()) return fmt::format("in argument {}, {}", i + 1, advice);
    if (raw && connects(command) && words > 0) break;  // the shell examines its command itself
  }
  // The JVM would not start with these. kz ignores them.
  for (const char* name : {"KAFKA_OPTS", "KAFKA_HEAP_OPTS", "JVMFLAGS", "SERVER_JVMFLAGS", "CLIENT_JVMFLAGS"}) {
    for (const std::string& option : zk::split_jvm_options(process_variable(name), zk::OptionSyntax::kShellWords)) {
      const std::string advice = lookalike_advice(option.substr(0, 3));
      if (!advice.empty()) return fmt::format("in an option in {}, {}", name, advice);
    }
  }
  return {};
}

std::string unreadable_file_advice(const std::string& file) {
  if (file.starts_with('-')) return "; this is not an option either: did you mean -daemon FILE?";
  if (file.starts_with('/')) return "; check the path of the file, and its permissions";
  std::error_code ignored;
  return "; the path is relative to " + std::filesystem::current_path(ignored).string() +
         ", so change the directory, or give the full path of the file";
}

}  // namespace kz::cmd
