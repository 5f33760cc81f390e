#include "cmd/kafka/configs/client_metrics.h"

#include <algorithm>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "cmd/tool/tool.h"
#include "core/admin/configs.h"
#include "core/base/failure.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/uuid.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

constexpr int32_t kMetricsTimeoutMs = 30000;

constexpr Option kClientMetricsOptions[] = {
    {.name = "alter", .help = "Create or change the subscription given by --name or --generate-name."},
    kBootstrapServerOption,
    kCommandConfigOption,
    {.name = "delete", .help = "Delete the subscription given by --name."},
    {.name = "describe", .help = "Show the subscription given by --name, or all subscriptions."},
    {.name = "generate-name", .help = "With --alter: create a subscription with a random name."},
    {.name = "interval",
     .kind = ArgKind::kString,
     .metavar = "String: push interval",
     .help = "How often clients push metrics, in milliseconds. An empty value restores the default."},
    {.name = "list", .help = "List the names of all subscriptions."},
    {.name = "match",
     .kind = ArgKind::kString,
     .metavar = "String: k1=v1,k2=v2",
     .help = "Select clients by regular expressions for client_id, client_instance_id, client_software_name, "
             "client_software_version, client_source_address and client_source_port.",
     .repeatable = true},
    {.name = "metrics",
     .kind = ArgKind::kString,
     .metavar = "String: m1,m2",
     .help = "Prefixes of the metric names to collect, or * for all metrics.",
     .repeatable = true},
    {.name = "name", .kind = ArgKind::kString, .metavar = "String: name", .help = "Name of the subscription."},
    kOutputOption,
    kWatchOption,
    kYesOption,
    kDryRunOption,
};

using Values = std::vector<std::pair<std::string, std::string>>;

std::expected<Values, ToolError> metrics_configs(AdminSession& session, const std::string& name) {
  Values out;
  for (const auto& [resource, entries] :
       session.run(admin::describe_configs, {kafka::config_resource::kClientMetrics, {name}})) {
    if (!entries) return std::unexpected(entries.error());
    for (const auto& entry : *entries) out.emplace_back(entry.name, entry.value.value_or("null"));
  }
  return out;
}

std::expected<int, ToolError> describe_metrics(Tool& tool) {
  KZ_TRY(auto names, tool.session.run(admin::list_config_resources, kafka::config_resource::kClientMetrics));
  if (const auto wanted = tool.options.maybe("name")) {
    if (std::ranges::count(names, *wanted) == 0) {
      const std::string missing =
          "The client metric resource " + *wanted + " doesn't exist and doesn't have dynamic config.";
      if (tool.strict())
        return std::unexpected(ToolError("", missing, "`kz client-metrics --list` lists the subscriptions"));
      tool.out.line(missing);
      return 0;
    }
    names = {*wanted};
  }
  static constexpr Column kColumns[] = {{"name"}, {"key"}, {"value"}};
  Rows rows(tool.format, kColumns);
  for (const auto& name : names) {
    KZ_TRY(const auto values, metrics_configs(tool.session, name));
    if (tool.format == Format::kClassic) tool.out.line("Client metrics configs for " + name + " are:");
    for (const auto& [key, value] : values) {
      if (tool.format == Format::kClassic) {
        tool.out.line("  " + key + "=" + value);
      } else {
        rows.add(name, key, value);
      }
    }
  }
  if (tool.format != Format::kClassic) rows.print(tool.out);
  return 0;
}

std::expected<int, ToolError> list_metrics(Tool& tool) {
  KZ_TRY(const auto names, tool.session.run(admin::list_config_resources, kafka::config_resource::kClientMetrics));
  if (tool.format == Format::kClassic) {
    tool.out.line(join(names, "\n"));
    return 0;
  }
  static constexpr Column kColumns[] = {{"name"}};
  Rows rows(tool.format, kColumns);
  for (const auto& name : names) rows.add(name);
  rows.print(tool.out);
  return 0;
}

std::expected<int, ToolError> change_metrics(Tool& tool) {
  const Parsed& o = tool.options;
  const bool remove = o.has("delete");
  std::string name = o.get("name");
  admin::ConfigChanges changes;
  if (remove) {
    KZ_TRY(const auto current, metrics_configs(tool.session, name));
    for (const auto& [key, value] : current) changes.emplace_back(key, std::nullopt);
  } else {
    if (o.has("generate-name")) {
      Rng rng(random_seed());
      name = kafka::Uuid::random(rng).to_string();
    }
    for (const auto& [option, key] :
         {std::pair("interval", "interval.ms"), std::pair("metrics", "metrics"), std::pair("match", "match")}) {
      if (!o.has(option)) continue;
      const std::string value = join(o.all(option), ",");
      changes.emplace_back(key, value.empty() ? std::nullopt : std::optional(value));
    }
  }
  if (remove || o.has("dry-run")) {
    if (const auto status = tool.confirm((remove ? "delete" : "alter") + (" the client metrics config " + name)))
      return *status;
  }
  KZ_RETURN_IF_ERROR(or_execution_exception(
      tool.session.run(admin::incremental_alter_configs, {kafka::config_resource::kClientMetrics, {{name, changes}}})));
  tool.print_notice((remove ? "Deleted" : "Altered") + std::string(" client metrics config for ") + name + ".");
  return 0;
}

Fallible<void> check_metrics_usage(const Parsed& p) {
  OptionRules rules(p);
  rules.reject_if(only_one(p, {"alter", "delete", "describe", "list"}).empty(),
                  "Command must include exactly one action: --alter, --delete, --describe or --list.");
  for (const char* action : {"delete", "describe"}) {
    rules.exclude(action, {"generate-name", "interval", "match", "metrics"});
  }
  return rules.exclude("list", {"name", "generate-name", "interval", "match", "metrics"}).result();
}

int run_client_metrics(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (const auto valid = check_metrics_usage(parsed); !valid) return usage_and_die(invocation, valid.error().text());
  std::string problem;
  if (!parsed.has("bootstrap-server")) problem = "--bootstrap-server must be specified.";
  if (parsed.has("alter") && parsed.has("name") == parsed.has("generate-name")) {
    problem = "One of --name or --generate-name must be specified with --alter.";
  }
  if (parsed.has("delete") && !parsed.has("name"))
    problem = "A client metrics resource name must be specified with --delete.";
  if (!problem.empty()) return throw_usage_error(invocation, {problem, "java.lang.IllegalArgumentException", ""});
  const auto steps = [](Tool& tool) {
    tool.session.set_timeout(kMetricsTimeoutMs);
    if (tool.options.has("list")) return list_metrics(tool);
    return tool.options.has("describe") ? describe_metrics(tool) : change_metrics(tool);
  };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps,
                  print_failed_command("client metrics", "org.apache.kafka.tools.ClientMetricsCommand"));
}

}  // namespace

const Command kClientMetricsCommand{
    .name = "client-metrics",
    .aliases = {"kafka-client-metrics", "kafka-client-metrics.sh", "org.apache.kafka.tools.ClientMetricsCommand"},
    .summary = "Manage client metrics subscriptions (Kafka 3.7+)",
    .synopsis = "--bootstrap-server HOSTS (--list | --describe | --alter | --delete) [--name NAME] ...",
    .description =
        "Lists, describes, changes and deletes client metrics subscriptions (KIP-714) on KRaft clusters. Compatible "
        "with kafka-client-metrics.sh.",
    .options = kClientMetricsOptions,
    .grammar = Grammar::kJoptCaught,
    .run = run_client_metrics,
    .examples =
        "kz client-metrics --list\n"
        "kz client-metrics --alter --name producers --metrics org.apache.kafka.producer. --interval 30000\n"
        "kz client-metrics --delete --name producers\n",
    .watchable = "list|describe"};

}  // namespace kz::cmd
