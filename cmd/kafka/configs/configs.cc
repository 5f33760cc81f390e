#include "cmd/kafka/configs/configs.h"

#include <cstdio>

#include "cmd/cli/command_line.h"
#include "cmd/cli/own_syntax.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/topic_config.h"
#include "cmd/kafka/configs/config_explain.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

constexpr Verb kConfigsVerbs[] = {
    {"get", "TOPIC", "Show the configs of a topic.", nullptr, "--describe --topic"},
    {"set", "TOPIC KEY=VALUE...", "Set configs of a topic.", nullptr, "--alter --topic --add-config"},
    {"unset", "TOPIC KEY...", "Return configs of a topic to their defaults.", nullptr,
     "--alter --topic --delete-config"},
    {"explain", "KEY...",
     "Show the meaning, valid values and default of a Kafka or ZooKeeper key, where to set it, and whether it can be "
     "changed at run time. It needs no cluster.",
     run_config_explain}};

// Apache's tool prints one line for the two exception classes that its main() catches, and a stack trace for others.
int print_configs_error(Output& out, const ToolError& e, const std::vector<std::string>& args) {
  const int status = finish_output(out, 1);
  if (e.code == ToolErrc::kInvalidArgument || e.exception == kafka::error_exception(kafka::ErrorCode::kInvalidConfig)) {
    std::fprintf(stderr, "%s\n", e.message.c_str());
  } else {
    std::fprintf(stderr, "Error while executing config command with args '%s'\n", join(args, " ").c_str());
    print_stack_trace(e);
  }
  return status;
}

int configs_usage_error(const UsageError& e) {
  Output out;
  const int status = print_configs_error(out, illegal_argument(e.message), {});
  if (!e.hint.empty()) hint(e.hint);
  return status;
}

void print_completed(Output& out, const ConfigRequest& r) {
  if (r.name().empty()) {
    out.line("Completed updating default config for " + r.type() + " in the cluster.");
  } else {
    out.line("Completed updating config for " + r.type().substr(0, r.type().size() - 1) + " " + r.name() + ".");
  }
}

std::expected<int, ToolError> configs_steps(Tool& tool, const ConfigRequest& r) {
  const bool resource = r.type() != "users" && r.type() != "clients" && r.type() != "ips";
  if (!tool.options.has("alter")) {
    return resource ? describe_resource_configs(tool, r) : describe_client_configs(tool, r);
  }
  auto done = resource ? alter_resource_configs(tool, r) : alter_client_configs(tool, r);
  std::vector<std::string> keys = r.remove;
  for (const auto& [key, value] : r.add) keys.push_back(key);
  if (!done && r.type() == "topics" && done.error().hint.empty()) {
    done.error().hint = misspelled_key_hint(keys, config::topic_config_keys());
  } else if (done == 0 && r.type() == "brokers" && !r.add.empty()) {
    // A broker stores any key, because it might belong to a plugin.
    const std::string suggestion = misspelled_key_hint(keys, config::broker_config_keys());
    if (!suggestion.empty()) hint("kz does not know one of the keys; " + suggestion);
  }
  if (done == 0 && tool.format == Format::kClassic && !tool.options.has("dry-run")) print_completed(tool.out, r);
  return done;
}

int run_configs(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  OptionRules rules(parsed);
  rules.reject_if(invocation.args.empty(),
                  "This tool helps to manipulate and describe entity config for a topic, client, user, broker, ip or "
                  "client-metrics");
  rules.reject_if(parsed.has("alter") == parsed.has("describe"),
                  "Command must include exactly one action: --describe, --alter");
  rules.exclude("describe", {"add-config", "delete-config"});
  if (!rules.ok()) return usage_and_die(invocation, rules.problem());
  const PrintError print_error = [&](Output& out, const ToolError& e) {
    return print_configs_error(out, e, invocation.args);
  };
  Output out;
  const Format format = format_of(parsed.get("output"));
  Output err(STDERR_FILENO);
  auto request = read_config_request(parsed, invocation.args, format == Format::kClassic ? out : err);
  err.flush();
  if (request && invocation.by_own_name()) {
    for (auto& [key, value] : request->add) value = plain_config_value(key, value);
  }
  if (request && parsed.has("zookeeper")) {
    CommandContext context{invocation, parsed, out, format};
    context.print_notice("Warning: --zookeeper is deprecated and will be removed in a future version of Kafka.");
    context.print_notice("Use --bootstrap-server instead to specify a broker to connect to.");
    const auto done = configs_in_zookeeper(context, *request);
    if (done) return finish_output(out, *done);
    request = std::unexpected(done.error());
  }
  if (!request && invocation.by_own_name() && !parsed.has("zookeeper")) {
    return usage_and_die(invocation, request.error().message, request.error().hint);
  }
  if (!request) return end_with_error(invocation, out, format, request.error(), print_error);
  out.flush();
  return run_caught_tool(
      invocation, parsed, parsed.get("bootstrap-server"), [&](Tool& tool) { return configs_steps(tool, *request); },
      print_error);
}

}  // namespace

const Command kConfigsCommand{
    .name = "configs",
    .aliases = {"kafka-configs", "kafka-configs.sh", "kafka.admin.ConfigCommand",
                "org.apache.kafka.tools.ConfigCommand"},
    .summary = "Manage configs, quotas and SCRAM credentials",
    .synopsis =
        "--bootstrap-server HOSTS (--describe | --alter) --entity-type TYPE [--entity-name NAME | "
        "--entity-default] [--add-config KEY=VALUE,...] [--delete-config KEY,...]",
    .description =
        "Describes and changes the configs of topics and brokers, log levels, client quotas and SCRAM credentials. "
        "--topic NAME, --broker ID, --user NAME and similar options are shorthand for --entity-type with "
        "--entity-name. Compatible with kafka-configs.sh. The exit status is 1 after any error.",
    .options = configs_option_table(),
    .grammar = Grammar::kJoptCaught,
    .run = run_configs,
    .value_error = configs_usage_error,
    .examples =
        "kz configs get orders --all\n"
        "kz configs set orders retention.ms=3d retention.bytes=10GB\n"
        "kz configs unset orders retention.ms\n"
        "kz configs explain retention.ms\n"
        "kz configs --alter --client reports --add-config consumer_byte_rate=1048576\n",
    .verbs = kConfigsVerbs,
    .nickname = "config",
    .watchable = "describe"};

}  // namespace kz::cmd
