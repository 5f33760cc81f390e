// Fuzzes the command line of every command, and the editing of kz.toml. The input is a command name and its arguments,
// one on each line.
#include <ranges>
#include <string>

#include "cmd/cli/argument_advice.h"
#include "cmd/cli/command_line.h"
#include "cmd/cli/config_toml.h"
#include "cmd/cli/own_syntax.h"
#include "cmd/kafka/common/time_argument.h"
#include "cmd/kafka/records/record_format.h"
#include "core/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz::cmd;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto added = with_context_table(text, "new", {{"zookeeper", "z:1"}}))
    KZ_ASSERT(added->contains("[contexts.new]"));

  Invocation invocation;
  for (const auto line : std::views::split(text, '\n')) invocation.args.emplace_back(line.begin(), line.end());
  if (invocation.args.empty()) return 0;
  invocation.called_as = invocation.args.front();
  invocation.args.erase(invocation.args.begin());
  invocation.command = find_command(invocation.called_as);
  if (invocation.command == nullptr) return 0;
  for (const std::string& word : invocation.args) {
    parse_time_argument(word, 1'700'000'000'000);
    (void)parse_format_string(word);
    plain_config_value("retention.bytes", word);
  }
  argument_advice(invocation);
  const auto translation = translate_arguments(invocation);
  if (!translation) return 0;
  // Apache's syntax is passed on as it is.
  if (!invocation.by_own_name() && !translation->context) KZ_ASSERT(translation->args == invocation.args);
  parse_command_line(*invocation.command, translation->args);
  return 0;
}
