#include "cmd/tool/run_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "cmd/cli/argument_advice.h"
#include "cmd/cli/command_line.h"
#include "cmd/cli/command_target.h"
#include "cmd/cli/config_toml.h"
#include "cmd/cli/help.h"
#include "cmd/cli/option_table.h"
#include "cmd/cli/own_syntax.h"
#include "cmd/cli/target_check.h"
#include "cmd/environment/config_providers.h"
#include "cmd/environment/dev_login.h"
#include "cmd/kafka_client/client_config.h"
#include "cmd/kafka_client/grant_hint.h"
#include "cmd/kafka_client/properties_file.h"
#include "cmd/process/logging.h"
#include "cmd/process/standard_streams.h"
#include "cmd/process/wait_policy.h"
#include "cmd/tool/tool.h"
#include "core/base/failure.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

// The Kafka release whose tools kz imitates by default. Scripts parse it from --version.
constexpr const char* kKafkaRelease = "3.9.1";

// Options that name a file of client properties.
constexpr const char* kClientFiles[] = {"command-config",  "config",          "admin.config",
                                        "producer.config", "consumer.config", "config-file"};

// Returns bootstrap.servers from a client properties file named on the command line. Skips files that come from
// the context (`configured`).
std::optional<std::string> servers_in_files(const Parsed& parsed,
                                            const std::map<std::string, std::string>& configured) {
  for (const char* option : kClientFiles) {
    const auto file = parsed.maybe(option);
    const auto context = configured.find(option);
    if (!file || (context != configured.end() && context->second == *file)) continue;
    auto properties = read_properties_file(*file);
    if (!properties || !resolve_variables(*properties)) continue;  // the tool reports the error later
    if (const auto servers = properties->find("bootstrap.servers"); servers != properties->end()) {
      return servers->second;
    }
  }
  return std::nullopt;
}

using Configured = std::map<std::string, std::string>;

bool has_address(const Configured& configured) {
  return std::ranges::any_of(configured, [](const auto& entry) {
    return is_listed(entry.first, "bootstrap-server|zookeeper|zookeeper.connect|server");
  });
}

// A context without an address for the command must not leave it with the default one, which is another cluster's.
// `kz doctor` also checks files and logs, and a shell handles its --help itself.
bool needs_address_of_context(const Invocation& invocation, const Translation& translation) {
  if (translation.context) return true;
  const Command& command = *invocation.command;
  if (!invocation.by_own_name() || !connects(command) || !reads_config(command)) return false;
  if (std::string_view(command.name) == "doctor" || std::ranges::count(invocation.args, "--help") > 0) return false;
  return !current_context().empty();
}

// A script such as kafka-topics.sh must not reach the current context because its address is an empty variable.
Fallible<Configured> read_configured(const Invocation& invocation, const Translation& translation) {
  if (!invocation.by_own_name() && !translation.context) return {};
  if (translation.context) select_context(*translation.context);
  return configured_defaults(*invocation.command, is_client_property);
}

// Parses the arguments, with the defaults from `configured` unless they name a server.
ParseOutcome parse_invocation(const Invocation& invocation, Configured& configured) {
  const Command& command = *invocation.command;
  // Without arguments, a tool shows its usage instead of connecting.
  if (invocation.by_own_name() && needs_bootstrap_server(command) && !invocation.args.empty() &&
      !configured.contains("zookeeper")) {
    configured.emplace(kLocalServerOption.name, kLocalServerOption.default_value);
  }
  ParseOutcome outcome = parse_command_line(command, invocation.args, configured);
  if (command.grammar == Grammar::kRaw) {
    outcome.uses_context = std::ranges::none_of(
        invocation.args, [](const std::string& a) { return is_listed(a.substr(0, a.find('=')), "-server|--server"); });
  }
  // The default address, which a context may repeat, can be that of a broker which `kz dev` has just killed.
  const std::string local = outcome.parsed.get("bootstrap-server");
  const bool is_default = local == kLocalServerOption.default_value || local == "127.0.0.1:9092";
  if (invocation.by_own_name() && outcome.uses_context && is_default) {
    if (const std::string running = find_dev_brokers(local); running != local)
      outcome.parsed.values_["bootstrap-server"] = {running};
  }
  const bool has_default = invocation.by_own_name() && connects(command) && find_option(command, "bootstrap-server");
  if (!outcome.uses_context || (!has_default && !configured.contains("bootstrap-server"))) return outcome;
  // Servers in such a file disable the context, just like servers on the command line.
  if (const auto servers = servers_in_files(outcome.parsed, configured)) {
    outcome = parse_command_line(command, invocation.args, {{"bootstrap-server", *servers}});
    outcome.uses_context = false;
  }
  return outcome;
}

// --watch must not repeat a change.
std::optional<UsageError> misplaced_watch(const Command& command, const Parsed& parsed) {
  if (command.watchable[0] == '\0' || !parsed.has("watch")) return std::nullopt;
  const std::vector<std::string> actions = words_of(command.watchable);
  const auto chosen = [&](const std::string& action) {
    return command.sub_commands[0] != '\0' ? parsed.words().at(0) == action : parsed.has(action);
  };
  if (parsed.has("bootstrap-server") && std::ranges::any_of(actions, chosen)) return std::nullopt;
  return UsageError{"--watch applies only to " + join(actions, ", ") + ", and only through the brokers",
                    "java.lang.IllegalArgumentException"};
}

bool has_client_file(const Parsed& parsed) {
  return parsed.has("command-config") || parsed.has("producer.config") || parsed.has("consumer.config");
}

}  // namespace

int print_text(const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
  return report_lost_output() ? 1 : 0;
}

int run_command(const Invocation& typed) {
  const Command& command = *typed.command;
  const bool own_name = typed.by_own_name();
  if (own_name && typed.args == std::vector<std::string>{"-h"}) return print_text(command_help(command));
  const auto translation = translate_arguments(typed);
  const std::string advice = argument_advice(typed);
  const auto reject = [&](const Invocation& rejected, UsageError error) {
    if (!advice.empty()) error.hint = advice;
    return report_usage_error(rejected, error);
  };
  if (!translation) return reject(typed, translation.error());
  if (!translation->verb.empty() && find_verb(command, translation->verb)->run != nullptr) {
    // A verb that kz adds to one of Apache's tools needs neither Apache's parser nor a cluster.
    Command own = command;
    own.grammar = Grammar::kPlain;
    own.is_client = false;
    return run_command({&own, typed.called_as, typed.called_path, typed.args});
  }
  Invocation invocation = typed;
  invocation.args = translation->args;
  // A test's cluster must be the same for every user, so it reads no kz.toml.
  if (std::string_view(command.name) == "dev" && std::ranges::count(typed.args, "--ephemeral") > 0)
    ::setenv("KZ_CONFIG", "/dev/null", 1);
  auto configured = read_configured(invocation, *translation);
  if (!configured) {
    std::fprintf(stderr, "kz: %s\n", configured.error().text().c_str());
    return 1;
  }
  const bool context_has_address = has_address(*configured);
  const ParseOutcome outcome = parse_invocation(invocation, *configured);
  if (!outcome.errors.empty()) return reject(invocation, outcome.errors[0]);
  invocation.verb = command.grammar == Grammar::kPlain ? outcome.verb : translation->verb;
  if (outcome.help) return print_text(command_help(invocation));
  if (outcome.version) return print_text(fmt::format("{} (kz {})\n", kKafkaRelease, KZ_VERSION));
  if (translation->context && !outcome.uses_context) {
    return report_usage_error(invocation, {"--context cannot be combined with the address of a server",
                                           "java.lang.IllegalArgumentException", "keep only one of them"});
  }
  if (outcome.uses_context && !context_has_address && needs_address_of_context(invocation, *translation)) {
    fmt::print(stderr, "kz: {}: [contexts.{}] has no address that this command can use\n", config_path(),
               current_context());
    hint("add the address to the context, or give it on the command line");
    return 1;
  }
  const auto stray = unexpected_argument(command, outcome.parsed);
  if (stray && own_name) return reject(invocation, *stray);
  if (const auto error = check_target(typed, outcome.parsed)) return reject(invocation, *error);
  if (!advice.empty()) {
    hint(advice);
  } else if (stray) {  // the word may be the rest of an unquoted password
    const std::string position = std::to_string(std::ranges::find(typed.args, stray->option) - typed.args.begin() + 1);
    hint("argument " + position + " belongs to no option and is ignored; " +
         (stray->hint.empty() ? "put its option before it, or quote a value that has spaces" : stray->hint));
  }
  if (const auto error = misplaced_watch(command, outcome.parsed)) return report_usage_error(invocation, *error);
  auto client_defaults = outcome.uses_context ? *configured : std::map<std::string, std::string>();
  if (own_name && connects(command) && !has_client_file(outcome.parsed))
    add_dev_login(outcome.parsed.get("bootstrap-server"), client_defaults);
  set_client_defaults(client_defaults);
  if (outcome.uses_context && context_has_address) invocation.context = current_context();
  if (connects(command)) {
    hint_target() = {target_words(invocation, outcome.parsed), outcome.parsed.get("bootstrap-server"), ""};
    set_needed_permissions(command, outcome.parsed);
    wait_policy() = {
        .reports = true, .apache_messages = !own_name, .fails_fast = own_name, .timeout = translation->timeout};
  }
  const Verb* verb = find_verb(command, invocation.verb);
  const int status = (verb != nullptr && verb->run != nullptr ? verb->run : command.run)(invocation, outcome.parsed);
  stop_logging();
  return status;
}

}  // namespace kz::cmd
