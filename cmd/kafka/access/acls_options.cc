// The options of kz acls and their validation. Source: AclCommandOptions in AclCommand.scala @ 3.9.1.

#include "cmd/kafka/access/acls.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/process/wait_policy.h"
#include "core/base/failure.h"
#include "core/text/join.h"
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
    {.name = "add", .help = "Add ACLs."},
    acl_text_option("allow-host", "Host from which --allow-principal is allowed access. The default is all hosts."),
    acl_text_option("allow-principal", "Principal to allow, as TYPE:NAME. User:* matches all users."),
    {.name = "authorizer",
     .kind = ArgKind::kString,
     .metavar = "authorizer",
     .help = "Authorizer class for --authorizer-properties. Only kafka.security.authorizer.AclAuthorizer is supported.",
     .deprecated = "--bootstrap-server"},
    {.name = "authorizer-properties",
     .kind = ArgKind::kString,
     .metavar = "authorizer-properties",
     .help = "Set zookeeper.connect=HOST:2181 to manage ACLs directly in ZooKeeper. Also accepts zookeeper.set.acl and "
             "zookeeper.ssl.*.",
     .repeatable = true,
     .deprecated = "--bootstrap-server"},
    kBootstrapControllerOption,
    kBootstrapServerOption.for_verbs(kEveryVerb),
    {.name = "cluster", .help = "Select the cluster resource.", .of_sub = kEveryVerb},
    kCommandConfigOption.for_verbs(kEveryVerb),
    {.name = "consumer",
     .help = "Select the operations that a consumer needs: READ and DESCRIBE on --topic, and READ on --group."},
    acl_text_option("delegation-token", "Select the delegation token with this id, or * for all tokens.")
        .for_verbs(kEveryVerb),
    acl_text_option("deny-host", "Host from which --deny-principal is denied access. The default is all hosts."),
    acl_text_option("deny-principal", "Principal to deny, as TYPE:NAME. A deny ACL overrides allow ACLs."),
    kDryRunOption,
    {.name = "force", .help = "Do not ask for confirmation before removing ACLs.", .also = "yes"},
    acl_text_option("group", "Select this consumer group, or * for all groups.").for_verbs(kEveryVerb),
    {.name = "idempotent",
     .help = "With --producer: add IDEMPOTENT_WRITE on the cluster, for idempotent producers without a "
             "--transactional-id."},
    {.name = "list", .help = "List the ACLs of the selected resources, or all ACLs."},
    {.name = "operation",
     .kind = ArgKind::kString,
     .help = "Operation to allow or deny: Read, Write, Create, Delete, Alter, Describe, ClusterAction, "
             "DescribeConfigs, AlterConfigs, IdempotentWrite, CreateTokens, DescribeTokens or All.",
     .default_value = "All",
     .repeatable = true},
    kOutputOption.for_verbs(kEveryVerb),
    kWatchOption.for_verbs("list"),
    acl_text_option("principal", "With --list: show only the ACLs of this principal.").for_verbs("list"),
    {.name = "producer", .help = "Select the operations that a producer needs: WRITE, DESCRIBE and CREATE on --topic."},
    {.name = "remove", .help = "Remove ACLs. Without a principal, removes all ACLs of the resource."},
    {.name = "resource-pattern-type",
     .kind = ArgKind::kString,
     .metavar = "ANY|MATCH|LITERAL|PREFIXED",
     .help = "How to interpret resource names. literal is the exact name, and prefixed covers all names with this "
             "prefix. --list and --remove also accept any (literal and prefixed ACLs with exactly this name) and match "
             "(all ACLs that apply to a resource with this name).",
     .default_value = "LITERAL",
     .of_sub = kEveryVerb},
    acl_text_option("topic", "Select this topic, or * for all topics.").for_verbs(kEveryVerb),
    acl_text_option("transactional-id", "Select this transactional id, or * for all transactional ids.")
        .for_verbs(kEveryVerb),
    acl_text_option("user-principal",
                    "Select this user as a resource, to let others create or describe its delegation tokens.")
        .for_verbs(kEveryVerb),
    {.name = "zk-tls-config-file",
     .kind = ArgKind::kString,
     .metavar = "Authorizer ZooKeeper TLS configuration",
     .help = "Properties file with the zookeeper.ssl.* settings for --authorizer-properties.",
     .deprecated = "--bootstrap-server"},
};

Fallible<void> check_acl_usage(const Parsed& p) {
  OptionRules rules(p);
  rules.reject_if(p.has("bootstrap-server") && p.has("authorizer"),
                  "Only one of --bootstrap-server or --authorizer must be specified");
  if (!p.has("bootstrap-server")) {
    rules.require({"authorizer-properties"});
    rules.reject_if(p.has("command-config"),
                    "The --command-config option can only be used with --bootstrap-server option");
  }
  rules.reject_if(p.has("bootstrap-server") && p.has("authorizer-properties"),
                  "The --authorizer-properties option can only be used with --authorizer option");
  rules.reject_if(only_one(p, {"add", "remove", "list"}).empty(),
                  "Command must include exactly one action: --list, --add, --remove. ");
  rules.exclude("list", {"producer", "consumer", "allow-host", "allow-principal", "deny-host", "deny-principal"});
  rules.exclude("producer", {"operation", "deny-principal", "deny-host"});
  rules.exclude("consumer", {"operation", "deny-principal", "deny-host"});
  rules.reject_if(p.has("principal") && !p.has("list"), "The --principal option is only available if --list is set");
  rules.reject_if(p.has("producer") && !p.has("topic"), "With --producer you must specify a --topic");
  rules.reject_if(p.has("idempotent") && !p.has("producer"),
                  "The --idempotent option is only available if --producer is set");
  const bool others = !p.has("producer") && (p.has("cluster") || p.has("transactional-id"));
  rules.reject_if(
      p.has("consumer") && (!p.has("topic") || !p.has("group") || others),
      "With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option "
      "should be specified.");
  // Apache's tool ignores these without their principal. It then covers all hosts, or removes all ACLs of the resource.
  if (p.has("list")) return rules.result();
  for (const std::string kind : {"allow", "deny"}) {
    rules.reject_if(p.has(kind + "-host") && !p.has(kind + "-principal"),
                    "The --" + kind + "-host option requires --" + kind + "-principal");
  }
  const bool removes_all = p.has("remove") && !p.has("allow-principal") && !p.has("deny-principal");
  for (const std::string name : {"operation", "producer", "consumer"}) {
    rules.reject_if(removes_all && p.has(name),
                    "With --remove, the --" + name + " option requires --allow-principal or --deny-principal");
  }
  return rules.result();
}

std::vector<AclResource> selected_resources(const Parsed& p, PatternType pattern) {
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

// Returns one entry for each combination of principal, host and operation on the command line.
std::expected<AclSet, ToolError> selected_entries(const Parsed& p, const std::set<AclOperation>& operations) {
  AclSet out;
  for (const auto& [principal_option, host_option, permission] :
       {std::tuple{"allow-principal", "allow-host", AclPermission::kAllow},
        std::tuple{"deny-principal", "deny-host", AclPermission::kDeny}}) {
    KZ_TRY(const auto names, principals(p, principal_option));
    std::vector<std::string> hosts = p.all(host_option);
    if (hosts.empty()) hosts = {"*"};
    for (const std::string& name : names) {
      for (const std::string& host : hosts) {
        for (const AclOperation o : operations) out.insert({name, std::string(trim(host)), o, permission});
      }
    }
  }
  return out;
}

// Returns the operations for each resource: those that --producer and --consumer imply, or else those of --operation.
std::vector<std::pair<AclResource, std::set<AclOperation>>> requested_operations(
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

// Fails for a selected resource that gets no operations, such as a --group with only --producer.
Fallible<void> check_resources_used(const Parsed& p, const AclRequest& request) {
  const auto is_cluster = [](const AclResource& r) { return r.type == ResourceType::kCluster; };
  if (p.has("cluster") && std::ranges::none_of(request.filters, is_cluster)) {
    return failure("--cluster has no effect unless --resource-pattern-type is literal");
  }
  for (const AclResource& r : request.filters) {
    if (!request.entries.contains(r)) return failure("--producer and --consumer have no effect on " + r.text());
  }
  return {};
}

}  // namespace

std::span<const Option> acl_option_table() { return kAclOptions; }

std::expected<AclRequest, ToolError> read_acl_request(const Parsed& parsed) {
  AclRequest out;
  if (const auto valid = check_acl_usage(parsed); !valid) {
    out.problem = valid.error().text();
    return out;
  }
  const std::string kind = parsed.get("resource-pattern-type");
  const auto pattern = kafka::pattern_type(kind);
  if (pattern == PatternType::kUnknown) {
    return std::unexpected(caused_by(
        {"joptsimple.OptionArgumentConversionException",
         "Cannot parse argument '" + kind + "' of option resource-pattern-type"},
        {"joptsimple.ValueConversionException", "Value [" + kind + "] is not one of [ANY|MATCH|LITERAL|PREFIXED]",
         "valid pattern types are literal, prefixed, any and match"}));
  }
  out.filters = selected_resources(parsed, pattern);
  KZ_TRY(out.principals, principals(parsed, "principal"));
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
  for (const auto& [resource, operations] : requested_operations(parsed, out.filters)) {
    KZ_TRY(const auto entries, selected_entries(parsed, operations));
    out.entries[resource].insert(entries.begin(), entries.end());
    if (add && entries.empty()) {
      out.problem = "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.";
      return out;
    }
    const auto named = kafka::operations_of(resource.type);
    std::set<AclOperation> possible(named.begin(), named.end());
    possible.insert(AclOperation::kAll);
    const bool valid = std::includes(possible.begin(), possible.end(), operations.begin(), operations.end());
    if (valid || entries.empty()) continue;
    std::vector<std::string> names;
    for (const AclOperation o : possible) names.emplace_back(kafka::operation_constant(o));
    out.problem = "ResourceType " + std::string(kafka::resource_constant(resource.type)) +
                  " only supports operations " + join(names, ",");
    return out;
  }
  if (const auto used = check_resources_used(parsed, out); !used) {
    // Provisioning scripts rely on kafka-acls.sh to add the other ACLs, and that grants nothing unintended.
    if (add && wait_policy().apache_messages) {
      hint(used.error().text());
    } else {
      out.problem = used.error().text();
    }
  }
  return out;
}

}  // namespace kz::cmd
