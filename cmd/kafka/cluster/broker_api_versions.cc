#include "cmd/kafka/cluster/broker_api_versions.h"

#include <algorithm>
#include <map>
#include <optional>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/process/logging.h"
#include "cmd/tool/tool.h"

namespace kz::cmd {
namespace {

constexpr Option kBrokerApiVersionsOptions[] = {kBootstrapServerOption, kCommandConfigOption, kOutputOption,
                                                kWatchOption};

std::string range_text(int16_t min, int16_t max) {
  return min == max ? std::to_string(min) : std::to_string(min) + " to " + std::to_string(max);
}

std::optional<std::string> api_name(int16_t key) {
  const kafka::ApiReleases* named = kafka::find_api_in(kafka::k44, key);
  if (named == nullptr) named = kafka::find_api_in(kafka::k34, key);  // APIs that Kafka 4.0 removed
  return named != nullptr ? std::optional<std::string>(named->latest_name) : std::nullopt;
}

// Formats "Produce(0): 0 to 9 [usable: 9]", as the client of `release` does.
std::string api_text(const admin::SupportedApi& api, kafka::Release release) {
  const kafka::ApiReleases* known = kafka::find_api_in(release, api.key);
  std::string out(known != nullptr ? known->name(release) : "UNKNOWN");
  out += "(" + std::to_string(api.key) + "): " + range_text(api.min_version, api.max_version);
  if (known == nullptr) return out;
  if (known->max_version(release) < api.min_version) return out + " [unusable: node too new]";
  if (api.max_version < 0) return out + " [unusable: node too old]";
  return out + " [usable: " + std::to_string(std::min(known->max_version(release), api.max_version)) + "]";
}

// Like NodeApiVersions.toString(true): one API per line, in parentheses.
std::string api_versions_text(const std::vector<admin::SupportedApi>& apis, kafka::Release release) {
  std::map<int16_t, std::string> lines;
  for (const auto& api : apis) lines[api.key] = api_text(api, release);
  for (const kafka::ApiReleases& api : kafka::kApiReleases) {
    if (api.max_version(release) < 0 || (api.controller_only & release) != 0) continue;
    lines.emplace(api.key, std::string(api.name(release)) + "(" + std::to_string(api.key) + "): UNSUPPORTED");
  }
  std::string out = "(";
  for (const auto& [key, line] : lines) out += (out.size() == 1 ? "\n\t" : ",\n\t") + line;
  return out + "\n)";
}

int run_broker_api_versions(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty() && !invocation.by_own_name()) {
    return usage_and_die(invocation, "This tool helps to retrieve broker version information.");
  }
  const OptionRules rules = OptionRules(parsed).require({"bootstrap-server"});
  if (!rules.ok()) return usage_and_die(invocation, rules.problem());
  return run_tool(
      invocation, parsed, parsed.get("bootstrap-server"),
      [](Tool& tool) { return show_api_versions(tool, kafka::k39); }, print_uncaught);
}

}  // namespace

std::expected<int, ToolError> show_api_versions(Tool& tool, kafka::Release release) {
  KZ_TRY(const auto brokers, tool.session.run(admin::describe_api_versions));
  static constexpr Column kColumns[] = {{"broker"}, {"api_key"}, {"api"}, {"min_version"}, {"max_version"}, {"error"}};
  Rows rows(tool.format, kColumns);
  bool failed = false;
  for (const auto& [node, apis] : brokers) {
    const std::string error = apis ? "" : tool.item_error(apis.error());
    failed = failed || !apis;
    if (tool.format == Format::kClassic) {
      std::string name = node.text();
      if (release == kafka::k44) name.insert(name.size() - 1, " isFenced: false");
      tool.out.line(name + " -> " + (apis ? api_versions_text(*apis, release) : "ERROR: " + error));
    } else if (apis) {
      for (const auto& api : *apis)
        rows.add(node.id, api.key, api_name(api.key), api.min_version, api.max_version, nullptr);
    } else {
      rows.add(node.id, nullptr, nullptr, nullptr, nullptr, error);
    }
  }
  if (tool.format != Format::kClassic) rows.print(tool.out);
  return failed && tool.strict() ? 1 : 0;
}

const Command kBrokerApiVersionsCommand{
    .name = "broker-api-versions",
    .aliases = {"kafka-broker-api-versions", "kafka-broker-api-versions.sh", "kafka.admin.BrokerApiVersionsCommand",
                "org.apache.kafka.tools.BrokerApiVersionsCommand"},
    .summary = "Show the API versions that brokers support",
    .synopsis = "--bootstrap-server HOSTS",
    .description =
        "Prints the version range of each API that each broker supports, and the highest version that a Kafka 3.9 "
        "client can use, like Apache's kafka-broker-api-versions.sh.",
    .options = kBrokerApiVersionsOptions,
    .grammar = Grammar::kJoptUncaught,
    .run = run_broker_api_versions,
    .examples = "kz broker-api-versions\n"};

}  // namespace kz::cmd
