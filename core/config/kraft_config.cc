#include "core/config/kraft_config.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "core/base/result.h"
#include "core/config/legacy_listeners.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::config {
namespace {

constexpr const char* kRolesKey = "process.roles";
constexpr const char* kControllerListenersKey = "controller.listener.names";
constexpr const char* kVotersKey = "controller.quorum.voters";
constexpr const char* kQuorumBootstrapKey = "controller.quorum.bootstrap.servers";
constexpr const char* kMetadataDirKey = "metadata.log.dir";
constexpr std::string_view kAppliedKraftKeys[] = {kRolesKey, kControllerListenersKey, kVotersKey, kQuorumBootstrapKey,
                                                  kMetadataDirKey};
constexpr std::string_view kStandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

constexpr std::string_view kNoQuorum = "there is no controller quorum and no metadata log";
constexpr std::string_view kNoShareGroups = "kz has no share groups and no streams groups";
constexpr std::string_view kNoCoordinatorTuning = "kz's group coordinator has no such setting";
constexpr std::string_view kNoControllerListener = "the controller listener is not opened";

struct IgnoredPrefix {
  std::string_view prefix;
  std::string_view why;
};
constexpr IgnoredPrefix kIgnoredKraftKeys[] = {
    {"broker.heartbeat.interval.ms", kNoQuorum},
    {"broker.session.timeout.ms", kNoQuorum},
    {"controller.performance.", kNoQuorum},
    {"controller.quorum.", kNoQuorum},
    {"group.consumer.", kNoCoordinatorTuning},
    {"group.coordinator.", kNoCoordinatorTuning},
    {"group.share.", kNoShareGroups},
    {"group.streams.", kNoShareGroups},
    {"initial.broker.registration.timeout.ms", kNoQuorum},
    {"log.dir.failure.timeout.ms", kNoQuorum},
    {"metadata.log.", kNoQuorum},
    {"metadata.max.idle.", kNoQuorum},
    {"metadata.max.retention.", kNoQuorum},
    {"sasl.mechanism.controller.protocol", kNoControllerListener},
    {"server.max.startup.time.ms", kNoQuorum},
    {"share.", kNoShareGroups},
};

// Returns an empty string if the key is not in kIgnoredKraftKeys.
std::string_view ignored_kraft_key_reason(std::string_view name) {
  if (name.starts_with("group.") && find_broker_key(name) != nullptr) return {};
  for (const auto& [prefix, why] : kIgnoredKraftKeys) {
    if (name.starts_with(prefix)) return why;
  }
  return {};
}

// Keys that Apache Kafka also ignores when process.roles is set.
bool is_zookeeper_mode_key(std::string_view name) {
  if (name == "host.name") return false;  // the broker rejects it beside a listener on all interfaces
  return name.starts_with("zookeeper.") || name == "inter.broker.protocol.version" ||
         name == "broker.id.generation.enable" || name == "reserved.broker.max.id" || is_legacy_listener_key(name);
}

class KraftTranslator {
 public:
  explicit KraftTranslator(const ServerProperties& given) : given_(given) { node_.broker = given; }

  std::expected<KraftNode, ConfigProblem> run() {
    KZ_RETURN_IF_ERROR(check_roles());
    KZ_RETURN_IF_ERROR(read_id());
    KZ_RETURN_IF_ERROR(remove_controller_listeners());
    KZ_RETURN_IF_ERROR(read_quorum());
    KZ_RETURN_IF_ERROR(read_directories());
    remove_other_keys();
    if (value("authorizer.class.name") == kStandardAuthorizer) {
      node_.broker.values["authorizer.class.name"] = kAclAuthorizer;
    }
    // Without id generation, node.id may exceed reserved.broker.max.id.
    const ConfigMap implied{{"zookeeper.connect", kEmbeddedZooKeeper}, {"broker.id.generation.enable", "false"}};
    node_.broker.add(kRolesKey, implied);
    return std::move(node_);
  }

 private:
  using Step = std::expected<void, ConfigProblem>;

  // Returns the trimmed value, or the broker's default, or an empty string.
  std::string value(const std::string& key) const {
    if (const auto it = given_.values.find(key); it != given_.values.end()) return std::string(trim(it->second));
    const ConfigKey* known = find_broker_key(key);
    return known != nullptr && known->default_value != nullptr ? known->default_value : "";
  }

  // A problem with a missing key is reported at process.roles, which requires it.
  std::unexpected<ConfigProblem> reject(const std::string& key, std::string message) const {
    const std::string shown = given_.values.contains(key) ? key : kRolesKey;
    ConfigProblem problem{"", 0, shown, value(shown), std::move(message)};
    if (const auto at = given_.origin.find(shown); at != given_.origin.end()) {
      std::tie(problem.file, problem.line) = at->second;
    }
    return std::unexpected(std::move(problem));
  }

  std::unexpected<ConfigProblem> reject_several_nodes(const std::string& key, const std::string& message) const {
    auto problem = reject(key, fmt::format("{}: {}", message, kSeveralNodesRemedy));
    problem.error().kind = ConfigProblem::Kind::kSeveralNodes;
    return problem;
  }

  Step check_roles() const {
    const std::vector<std::string> list = comma_list(value(kRolesKey));
    const std::set<std::string> roles(list.begin(), list.end());
    for (const std::string& role : roles) {
      if (role != "broker" && role != "controller") {
        return reject(kRolesKey, fmt::format("'{}' is not a role (allowed: broker,controller)", role));
      }
    }
    if (roles.size() == 2) return {};
    return reject_several_nodes(kRolesKey, "the node must have both roles, broker,controller");
  }

  Step read_id() {
    const std::string key = given_.values.contains("node.id") ? "node.id" : "broker.id";
    const auto id = parse_config(*find_broker_key(key), value(key));
    if (!id || std::get<int64_t>(*id) < 0) return reject(key, "node.id must be set to an integer of at least 0");
    node_.id = static_cast<BrokerId>(std::get<int64_t>(*id));
    return {};
  }

  // Removes the items of a list that start with the name of a controller listener and a colon, and returns them.
  std::vector<std::string> remove_controller_items(const std::string& key) {
    if (!given_.values.contains(key)) return {};
    std::vector<std::string> kept, removed;
    for (const std::string& item : comma_list(value(key))) {
      const bool of_controller = controller_listeners_.contains(upper(item.substr(0, item.find(':'))));
      (of_controller ? removed : kept).push_back(item);
    }
    node_.broker.values[key] = join(kept, ",");
    if (kept.empty()) node_.broker.values.erase(key);
    return removed;
  }

  // A controller listener that stayed in the list would accept clients, usually without authentication.
  Step remove_controller_listeners() {
    for (const std::string& name : comma_list(value(kControllerListenersKey)))
      controller_listeners_.insert(upper(name));
    const std::vector<std::string> bound = remove_controller_items("listeners");
    if (bound.empty()) {
      return reject(kControllerListenersKey,
                    "controller.listener.names must name one of the listeners, such as CONTROLLER in "
                    "listeners=PLAINTEXT://:9092,CONTROLLER://:9093");
    }
    if (!node_.broker.values.contains("listeners")) {
      return reject("listeners", "there is no listener for clients; add one, such as PLAINTEXT://:9092");
    }
    controller_endpoints_ = remove_controller_items("advertised.listeners");
    controller_endpoints_.insert(controller_endpoints_.end(), bound.begin(), bound.end());
    remove_controller_items("listener.security.protocol.map");
    without_effect_[kNoControllerListener] = bound;
    return {};
  }

  // Whether host:port is one of this node's controller endpoints, or has the port of one and a loopback host.
  bool is_own_controller(const std::string& address) const {
    const HostPortParts parts = split_host_port(address);
    if (!parts.port) return false;
    const bool loopback = parts.host == "localhost" || parts.host == "127.0.0.1" || parts.host == "::1";
    const std::string ending = loopback ? ":" + std::string(*parts.port) : "://" + address;
    return std::ranges::any_of(controller_endpoints_, [&](const std::string& own) { return own.ends_with(ending); });
  }

  Step read_quorum() {
    const std::vector<std::string> voters = comma_list(value(kVotersKey));
    const std::vector<std::string> servers = comma_list(value(kQuorumBootstrapKey));
    if (voters.size() > 1 || servers.size() > 1) {
      return reject_several_nodes(
          voters.size() > 1 ? kVotersKey : kQuorumBootstrapKey,
          fmt::format("the quorum has {} controllers", std::max(voters.size(), servers.size())));
    }
    node_.has_static_voter = !voters.empty();
    if (node_.has_static_voter && !voters.front().starts_with(fmt::format("{}@", node_.id))) {
      return reject_several_nodes(kVotersKey,
                                  fmt::format("the voter must be this node, written as {}@HOST:PORT", node_.id));
    }
    node_.is_own_quorum = node_.has_static_voter || (!servers.empty() && is_own_controller(servers.front()));
    return {};
  }

  Step read_directories() {
    const char* key = given_.values.contains("log.dirs") ? "log.dirs" : "log.dir";
    node_.dirs = comma_list(value(key));
    if (node_.dirs.empty()) return reject(key, "At least one log directory must be defined via log.dirs or log.dir.");
    node_.metadata_dir = value(kMetadataDirKey).empty() ? node_.dirs.front() : value(kMetadataDirKey);
    if (std::ranges::count(node_.dirs, node_.metadata_dir) == 0) node_.dirs.push_back(node_.metadata_dir);
    return {};
  }

  // Returns an empty string if the key goes to the broker.
  std::string_view why_ignored(const std::string& name) const {
    if (is_zookeeper_mode_key(name)) return "process.roles is set";
    for (const std::string& listener : controller_listeners_) {
      if (name.starts_with("listener.name." + lower(listener) + ".")) return kNoControllerListener;
    }
    return ignored_kraft_key_reason(name);
  }

  void remove_other_keys() {
    for (const auto& entry : given_.values) {
      const std::string& name = entry.first;
      if (std::ranges::count(kAppliedKraftKeys, name) == 0) {
        const std::string_view why = why_ignored(name);
        if (why.empty()) continue;
        without_effect_[why].push_back(name);
      }
      node_.broker.values.erase(name);
    }
    for (const auto& [why, names] : without_effect_) {
      node_.notes.push_back(fmt::format("No effect, {}: {}", why, fmt::join(names, ", ")));
    }
  }

  const ServerProperties& given_;
  KraftNode node_;
  std::set<std::string> controller_listeners_;                           // in upper case
  std::vector<std::string> controller_endpoints_;                        // NAME://host:port, both bound and advertised
  std::map<std::string_view, std::vector<std::string>> without_effect_;  // by reason
};

}  // namespace

bool is_kraft_config(const ConfigMap& properties) {
  const auto roles = properties.find(kRolesKey);
  return roles != properties.end() && !trim(roles->second).empty();
}

bool is_kraft_key(std::string_view name) {
  return std::ranges::count(kAppliedKraftKeys, name) > 0 || !ignored_kraft_key_reason(name).empty();
}

std::expected<KraftNode, ConfigProblem> translate_kraft_config(const ServerProperties& given) {
  return KraftTranslator(given).run();
}

}  // namespace kz::config
