// The option table of kz acls, and what AclCommandOptions.checkArgs() @ 3.4.0 says of a command line.
#include <algorithm>

#include "cmd/kafka/access/acls.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/option_rules.h"
#include "core/text/text.h"

namespace kz::cmd {

using kafka::AclOperation;
using kafka::AclPermission;
using kafka::PatternType;
using kafka::ResourceType;

namespace {

constexpr Option acl_text_option(const char* name, const char* help, bool repeatable = true) {
  return {.name = name, .kind = ArgKind::kString, .metavar = name, .help = help, .repeatable = repeatable};
}

constexpr Option kAclOptions[] = {
    {.name = "add", .help = "Add entries."},
    acl_text_option("allow-host", "Hosts from which --allow-principal may act; all of them when not given."),
    acl_text_option("allow-principal", "Who is allowed, as TYPE:NAME; User:* is everybody."),
    {.name = "authorizer",
     .kind = ArgKind::kString,
     .metavar = "authorizer",
     .help = "The class whose znodes --authorizer-properties leads to; kafka.security.authorizer.AclAuthorizer is the "
             "only one.",
     .deprecated = "--bootstrap-server"},
    {.name = "authorizer-properties",
     .kind = ArgKind::kString,
     .metavar = "authorizer-properties",
     .help = "zookeeper.connect=HOST:2181 to act on the znodes themselves; zookeeper.set.acl and zookeeper.ssl.* too.",
     .repeatable = true,
     .deprecated = "--bootstrap-server"},
    kBootstrapControllerOption,
    kBootstrapServerOption,
    {.name = "cluster", .help = "Entries of the cluster itself."},
    kCommandConfigOption,
    {.name = "consumer", .help = "What a consumer needs: READ and DESCRIBE on --topic, READ on --group."},
    acl_text_option("delegation-token", "A token by its id; * for all."),
    acl_text_option("deny-host", "Hosts from which --deny-principal may not act; all of them when not given."),
    acl_text_option("deny-principal", "Who is denied although others are allowed, as TYPE:NAME."),
    kDryRunOption,
    {.name = "force", .help = "Ask no question before entries are removed.", .also = "yes"},
    acl_text_option("group", "A consumer group; * for all."),
    {.name = "idempotent", .help = "With --producer: an idempotent one without a --transactional-id."},
    {.name = "list", .help = "Show entries, of the resources given or all of them."},
    {.name = "operation",
     .kind = ArgKind::kString,
     .help = "Read, Write, Create, Delete, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, "
             "IdempotentWrite, CreateTokens, DescribeTokens or All.",
     .default_value = "All",
     .repeatable = true},
    kOutputOption,
    acl_text_option("principal", "With --list: only entries of this one."),
    {.name = "producer", .help = "What a producer needs: WRITE, DESCRIBE and CREATE on --topic."},
    {.name = "remove", .help = "Remove entries, or all of a resource when no principal is given."},
    {.name = "resource-pattern-type",
     .kind = ArgKind::kString,
     .metavar = "ANY|MATCH|LITERAL|PREFIXED",
     .help = "literal: the resource of this name. prefixed: those whose names begin so. With --list and --remove also "
             "any: of either kind with this name, and match: all that concern a resource of this name.",
     .default_value = "LITERAL"},
    acl_text_option("topic", "A topic; * for all."),
    acl_text_option("transactional-id", "A transactional id; * for all."),
    acl_text_option("user-principal", "A user for whom others may create or describe delegation tokens."),
    {.name = "zk-tls-config-file",
     .kind = ArgKind::kString,
     .metavar = "Authorizer ZooKeeper TLS configuration",
     .help = "zookeeper.ssl.* for --authorizer-properties.",
     .deprecated = "--bootstrap-server"},
};

std::string acl_usage_problem(const Parsed& p) {
  if (p.has("bootstrap-server") && p.has("authorizer")) {
    return "Only one of --bootstrap-server or --authorizer must be specified";
  }
  if (!p.has("bootstrap-server")) {
    if (auto missing = missing_argument(p, {"authorizer-properties"}); !missing.empty()) return missing;
    if (p.has("command-config")) return "The --command-config option can only be used with --bootstrap-server option";
  } else if (p.has("authorizer-properties")) {
    return "The --authorizer-properties option can only be used with --authorizer option";
  }
  if (only_one(p, {"add", "remove", "list"}).empty()) {
    return "Command must include exactly one action: --list, --add, --remove. ";
  }
  for (const std::string& clash :
       {conflicting_option(p, "list",
                           {"producer", "consumer", "allow-host", "allow-principal", "deny-host", "deny-principal"}),
        conflicting_option(p, "producer", {"operation", "deny-principal", "deny-host"}),
        conflicting_option(p, "consumer", {"operation", "deny-principal", "deny-host"})}) {
    if (!clash.empty()) return clash;
  }
  if (p.has("principal") && !p.has("list")) return "The --principal option is only available if --list is set";
  if (p.has("producer") && !p.has("topic")) return "With --producer you must specify a --topic";
  if (p.has("idempotent") && !p.has("producer")) {
    return "The --idempotent option is only available if --producer is set";
  }
  const bool others = !p.has("producer") && (p.has("cluster") || p.has("transactional-id"));
  if (p.has("consumer") && (!p.has("topic") || !p.has("group") || others)) {
    return "With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option "
           "should be specified.";
  }
  return {};
}

std::vector<AclResource> named_resources(const Parsed& p, PatternType pattern) {
  static constexpr std::pair<const char*, ResourceType> kTypes[] = {
      {"topic", ResourceType::kTopic},
      {"group", ResourceType::kGroup},
      {"transactional-id", ResourceType::kTransactionalId},
      {"delegation-token", ResourceType::kDelegationToken},
      {"user-principal", ResourceType::kUser}};
  std::vector<AclResource> out;
  for (const auto& [option, type] : kTypes) {
    for (const std::string& name : p.all(option)) out.push_back({type, pattern, std::string(trim(name))});
  }
  if (pattern == PatternType::kLiteral && (p.has("cluster") || p.has("idempotent"))) {
    out.push_back({ResourceType::kCluster, pattern, std::string(kafka::kClusterName)});
  }
  return out;
}

std::expected<std::vector<std::string>, ToolError> principals(const Parsed& p, const char* option) {
  std::vector<std::string> out;
  for (const std::string& text : p.all(option)) {
    out.emplace_back(trim(text));
    if (out.back().find(':') == std::string::npos) {
      return std::unexpected(illegal_argument(
          "expected a string in format principalType:principalName but got " + out.back(), "for example User:alice"));
    }
  }
  return out;
}

// Everybody who is named, from every host that is named, for each operation.
std::expected<AclSet, ToolError> named_entries(const Parsed& p, const std::set<AclOperation>& operations) {
  AclSet out;
  for (const auto& [who, from, permission] : {std::tuple{"allow-principal", "allow-host", AclPermission::kAllow},
                                              std::tuple{"deny-principal", "deny-host", AclPermission::kDeny}}) {
    const auto names = principals(p, who);
    if (!names) return std::unexpected(names.error());
    std::vector<std::string> hosts = p.all(from);
    if (hosts.empty()) hosts = {"*"};
    for (const std::string& name : *names) {
      for (const std::string& host : hosts) {
        for (const AclOperation o : operations) out.insert({name, std::string(trim(host)), o, permission});
      }
    }
  }
  return out;
}

// What producers and consumers need of each resource, or what --operation says.
std::vector<std::pair<AclResource, std::set<AclOperation>>> wanted_operations(
    const Parsed& p, const std::vector<AclResource>& resources) {
  using enum AclOperation;
  std::vector<std::pair<AclResource, std::set<AclOperation>>> out;
  std::set<AclOperation> given;
  for (const std::string& name : p.all("operation")) given.insert(kafka::acl_operation(trim(name)));
  if (given.empty()) given = {kAll};
  const bool producer = p.has("producer"), consumer = p.has("consumer");
  for (const AclResource& r : resources) {
    if (!producer && !consumer) out.push_back({r, given});
    if (producer && r.type == ResourceType::kTopic) out.push_back({r, {kWrite, kDescribe, kCreate}});
    if (producer && r.type == ResourceType::kTransactionalId) out.push_back({r, {kWrite, kDescribe}});
    if (consumer && r.type == ResourceType::kTopic) out.push_back({r, {kRead, kDescribe}});
    if (consumer && r.type == ResourceType::kGroup) out.push_back({r, {kRead}});
  }
  if (producer && p.has("idempotent")) {
    out.push_back(
        {{ResourceType::kCluster, PatternType::kLiteral, std::string(kafka::kClusterName)}, {kIdempotentWrite}});
  }
  return out;
}

}  // namespace

std::span<const Option> acl_option_table() { return kAclOptions; }

std::expected<AclRequest, ToolError> read_acl_request(const Parsed& parsed) {
  AclRequest out;
  out.problem = acl_usage_problem(parsed);
  if (!out.problem.empty()) return out;
  const std::string kind = parsed.get("resource-pattern-type");
  const auto pattern = kafka::pattern_type(kind);
  if (pattern == PatternType::kUnknown) {
    return std::unexpected(caused_by(
        {"joptsimple.OptionArgumentConversionException",
         "Cannot parse argument '" + kind + "' of option resource-pattern-type"},
        {"joptsimple.ValueConversionException", "Value [" + kind + "] is not one of [ANY|MATCH|LITERAL|PREFIXED]",
         "literal, prefixed, any and match are known"}));
  }
  out.filters = named_resources(parsed, pattern);
  auto shown = principals(parsed, "principal");
  if (!shown) return std::unexpected(shown.error());
  out.principals = std::move(*shown);
  if (parsed.has("list")) return out;
  const bool add = parsed.has("add");
  if (add && pattern != PatternType::kLiteral && pattern != PatternType::kPrefixed) {
    out.problem = "A '--resource-pattern-type' value of '" + std::string(kafka::pattern_constant(pattern)) +
                  "' is not valid when adding acls.";
    return out;
  }
  if (out.filters.empty()) {
    out.problem =
        "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or "
        "--delegation-token <Delegation Token ID>";
    return out;
  }
  for (const auto& [resource, operations] : wanted_operations(parsed, out.filters)) {
    const auto entries = named_entries(parsed, operations);
    if (!entries) return std::unexpected(entries.error());
    out.entries[resource].insert(entries->begin(), entries->end());
    if (add && entries->empty()) {
      out.problem = "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.";
      return out;
    }
    const auto named = kafka::operations_of(resource.type);
    std::set<AclOperation> possible(named.begin(), named.end());
    possible.insert(AclOperation::kAll);
    const bool valid = std::includes(possible.begin(), possible.end(), operations.begin(), operations.end());
    if (valid || entries->empty()) continue;
    std::vector<std::string> names;
    for (const AclOperation o : possible) names.emplace_back(kafka::operation_constant(o));
    out.problem = "ResourceType " + std::string(kafka::resource_constant(resource.type)) +
                  " only supports operations " + joined(names, ",");
    return out;
  }
  return out;
}

}  // namespace kz::cmd
