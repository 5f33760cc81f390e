#include "core/zk/pipeline/reconfig.h"

#include <algorithm>

#include "core/base/failure.h"
#include "core/base/log.h"
#include "core/bytes/reader.h"
#include "core/text/number.h"
#include "core/text/properties.h"
#include "core/text/text.h"
#include "core/text/utf8.h"
#include "core/zk/config/config.h"
#include "core/zk/config/dynamic_config.h"
#include "core/zk/config/mistakes.h"

namespace kz::zk {
namespace {

// Limits the server list of a request and the text of the resulting configuration. The checks compare all pairs of
// addresses, so a much longer text would stall the leader. The limit allows about 300 servers with long names.
constexpr size_t kTextBytesMax = 32 * 1024;

const log::Logger& logger() {
  static const log::Logger l("PrepRequestProcessor");
  return l;
}

// Splits a list, trims the items and drops empty ones.
std::vector<std::string_view> split_list(std::string_view s, char separator) {
  std::vector<std::string_view> out;
  while (true) {
    const size_t at = s.find(separator);
    if (const auto part = trim(s.substr(0, at)); !part.empty()) out.push_back(part);
    if (at == std::string_view::npos) return out;
    s.remove_prefix(at + 1);
  }
}

// Wildcard and loopback addresses do not identify a host.
bool identifies_host(const HostPort& a) {
  return a.host != "0.0.0.0" && a.host != "::" && a.host != "localhost" && a.host != "::1" &&
         !a.host.starts_with("127.");
}

std::vector<HostPort> addresses_of(const QuorumServer& server) {
  std::vector<HostPort> out;
  for (const auto& a : server.addresses) {
    out.push_back(a.quorum);
    out.push_back(a.election);
  }
  if (server.client) out.push_back(*server.client);
  std::erase_if(out, [](const HostPort& a) { return !identifies_host(a); });
  return out;
}

bool share_an_address(const QuorumServer& a, const QuorumServer& b) {
  const auto others = addresses_of(b);
  return std::ranges::any_of(addresses_of(a),
                             [&](const HostPort& mine) { return std::ranges::find(others, mine) != others.end(); });
}

// Builds the configuration for a reconfig that replaces the whole membership. `text` has the lines of a dynamic
// configuration file, separated by commas: server.N=..., and group.N=... and weight.N=... for hierarchical quorums.
std::expected<QuorumConfig, KeeperCode> bulk_reconfig(std::string text, const ReconfigRules& rules) {
  std::ranges::replace(text, ',', '\n');
  const auto properties = parse_properties(text);
  if (!properties) return std::unexpected(KeeperCode::kMarshallingError);

  QuorumConfig out;
  for (const auto& [key, value] : to_map(*properties)) {
    const auto family = std::string_view(key).substr(0, key.find('.'));
    if (key != "version" && family != "server" && family != "group" && family != "weight") {
      logger().warn("Unrecognised parameter: {}", key);
      return std::unexpected(KeeperCode::kBadArguments);
    }
    // The part after the dot must be a number. It is checked here because an invalid number has its own error code.
    if (key != "version" &&
        !parse_java_integer<ServerId>(std::string_view(key).substr(std::min(key.size(), family.size() + 1)))) {
      return std::unexpected(KeeperCode::kMarshallingError);
    }
    if (const auto added = add_quorum_property(out, key, trim(value)); !added) {
      logger().warn("{}={}: {}", key, value, added.error());
      return std::unexpected(KeeperCode::kBadArguments);
    }
  }

  // If there are groups, every voter must be in one, and every member of a group must have a server line.
  if (const auto valid = check_quorum_config(out); !valid) {
    logger().warn("Reconfiguration failed: {}", valid.error());
    return std::unexpected(KeeperCode::kBadArguments);
  }

  // A starting server rejects these memberships too. With standaloneEnabled, a single voter runs as a standalone
  // server, which cannot have observers. reconfigured() rejects the other cases of too few voters with BadArguments.
  const size_t voters = out.voters().size();
  const size_t observers = out.observers().size();
  const bool lacks_voter = voters == 0 && (!rules.standalone_enabled || observers > 0);
  const bool standalone_with_observers = voters == 1 && rules.standalone_enabled && observers > 0;
  // Apache throws an IllegalArgumentException for these two, which its clients receive as MarshallingError.
  if (lacks_voter || standalone_with_observers) return std::unexpected(KeeperCode::kMarshallingError);
  return out;
}

// Builds the configuration for a reconfig that changes the current one, `last`. `leaving` is a list of server ids, and
// `joining` a list of server.N=... lines. A joining server with an existing id replaces that server's line.
std::expected<QuorumConfig, KeeperCode> incremental_reconfig(const ReconfigRequest& request, const QuorumConfig& last,
                                                             const ReconfigRules&) {
  // A hierarchical configuration has groups of servers, and the request cannot say which group a server joins.
  if (last.hierarchical()) {
    logger().warn("Incremental reconfiguration requested but last configuration seen has a non-majority quorum system");
    return std::unexpected(KeeperCode::kBadArguments);
  }

  QuorumConfig out = last;
  // Weights have no effect in a majority quorum.
  out.weights.clear();
  if (request.leaving) {
    for (const auto leaving : split_list(*request.leaving, ',')) {
      const auto id = parse_java_integer<ServerId>(leaving);
      if (!id) return std::unexpected(KeeperCode::kMarshallingError);
      out.servers.erase(*id);
    }
  }

  if (!request.joining) return out;
  for (const auto joining : split_list(*request.joining, ',')) {
    const auto parts = split_list(joining, '=');
    if (parts.size() != 2) return std::unexpected(KeeperCode::kBadArguments);
    // The id follows the last dot, as in "server.4". Without a dot, npos + 1 is 0 and the whole key is the id.
    const auto id = parse_java_integer<ServerId>(parts[0].substr(parts[0].rfind('.') + 1));
    if (!id) return std::unexpected(KeeperCode::kMarshallingError);
    auto server = parse_server_line(*id, parts[1]);
    if (!server) {
      logger().warn("Reconfiguration failed: {}: {}", joining, server.error());
      return std::unexpected(KeeperCode::kBadArguments);
    }

    // Besides the quorum and election ports, the line must name the client port, which is optional in a file.
    if (!server->client) {
      logger().warn("Wrong format of server string - each server should have 3 ports specified");
      return std::unexpected(KeeperCode::kBadArguments);
    }

    for (const auto& [other, existing] : out.servers) {
      if (other == *id || !share_an_address(*server, existing)) continue;
      logger().warn("Reconfiguration failed: server.{} shares an address with server.{}", *id, other);
      return std::unexpected(KeeperCode::kBadArguments);
    }
    out.servers[*id] = std::move(*server);
  }
  return out;
}

// Every server writes the new configuration to a file, so one that cannot be loaded would stop the whole ensemble at
// its next restart. Loads it as a starting server does.
Fallible<void> check_restartable(const QuorumConfig& config, const QuorumConfig& last) {
  const std::string text = config.text();
  if (text.size() > kTextBytesMax)
    return failure(fmt::format("it has {} bytes; the limit is {}", text.size(), kTextBytesMax));
  ConfigSource source;
  source.file = "zoo.cfg";
  source.dynamic_file = dynamic_config_name(source.file, config.version);
  source.dynamic_text = dynamic_config_text(config, false);
  // The caller has checked the rules that depend on these settings.
  source.text = "dataDir=/\ninitLimit=1\nsyncLimit=1\nstandaloneEnabled=false\nmultiAddress.enabled=true\n";
  source.text += "dynamicConfigFile=" + source.dynamic_file;

  const auto loaded = parse_zoo_config(source);
  if (!loaded) return failure(loaded.error().message);
  if (loaded->quorum.text() != valid_utf8(text)) return failure("a host contains characters that the file cannot hold");

  for (const auto& [id, server] : config.servers) {
    // A line that is already wrong stops only its own server, and must not block other changes.
    if (const auto before = last.servers.find(id); before != last.servers.end() && before->second == server) continue;
    KZ_RETURN_IF_ERROR(check_client_port(*loaded, id));
  }
  return {};
}

}  // namespace

std::expected<QuorumConfig, KeeperCode> reconfigured(const ReconfigRequest& request, Zxid zxid,
                                                     const Membership& membership, const ReconfigRules& rules) {
  // Only one reconfiguration may be uncommitted at a time.
  const QuorumConfig& last = membership.last_seen();
  if (last.version != membership.config().version) return std::unexpected(KeeperCode::kReconfigInProgress);
  // The client may make the change conditional on the version that it has read. -1 means any version.
  if (request.cur_config_id != -1 && request.cur_config_id != last.version) {
    logger().warn("Reconfiguration from version {:x} failed -- last seen version is {:x}",
                  static_cast<uint64_t>(request.cur_config_id), static_cast<uint64_t>(last.version));
    return std::unexpected(KeeperCode::kBadVersion);
  }

  // A request either replaces the whole membership (`new_members`) or changes it (`joining` and `leaving`).
  const auto& members = request.new_members ? request.new_members : request.joining;
  if (members && members->size() > kTextBytesMax) {
    logger().warn("Reconfiguration failed: the list of servers has {} bytes; the limit is {}", members->size(),
                  kTextBytesMax);
    return std::unexpected(KeeperCode::kBadArguments);
  }

  auto next =
      request.new_members ? bulk_reconfig(*request.new_members, rules) : incremental_reconfig(request, last, rules);
  if (!next) return next;
  next->version = zxid;

  const bool several = std::ranges::any_of(next->servers, [](const auto& s) { return s.second.addresses.size() > 1; });
  if (several && !rules.multi_address_enabled) {
    logger().warn("Multiple address feature is disabled, but multiple addresses were specified");
    return std::unexpected(KeeperCode::kBadArguments);
  }
  // With standaloneEnabled, a single voter would restart as a standalone server, so two are needed.
  const size_t voters = next->voters().size();
  if (voters < (rules.standalone_enabled ? 2 : 1)) {
    logger().warn("Reconfig failed - new configuration must include at least {} follower(s)",
                  rules.standalone_enabled ? 2 : 1);
    return std::unexpected(KeeperCode::kBadArguments);
  }

  if (const auto valid = check_restartable(*next, last); !valid) {
    logger().warn("Reconfiguration failed, because the servers could not restart with the new configuration: {}",
                  valid.error().text());
    return std::unexpected(KeeperCode::kBadArguments);
  }

  // The reconfiguration and all later writes need a quorum of the new configuration. Without one they would stall.
  if (!membership.quorum_synced(*next)) {
    logger().warn("Reconfig failed - there must be a connected and synced quorum in new configuration");
    return std::unexpected(KeeperCode::kNewConfigNoQuorum);
  }
  return next;
}

std::optional<QuorumConfig> config_of_reconfig(const Slice& payload) {
  Reader r(payload.bytes());
  r.i64();  // client
  r.i32();  // cxid
  r.i64();  // zxid
  r.i64();  // time
  if (r.i32() != static_cast<int32_t>(OpCode::kReconfig) || !r.ok()) return std::nullopt;
  const auto txn = decode_txn(payload);
  const auto* set = txn ? std::get_if<SetDataTxn>(&txn->body) : nullptr;
  if (!set || !set->data) return std::nullopt;
  auto config = parse_quorum_config(set->data->text());
  if (config) return std::move(*config);
  logger().error("Cannot parse the configuration in a reconfig transaction: {}", config.error());
  return std::nullopt;
}

}  // namespace kz::zk
