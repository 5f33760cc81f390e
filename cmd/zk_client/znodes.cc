#include "cmd/zk_client/znodes.h"

#include <algorithm>

#include "cmd/environment/system_properties.h"
#include "cmd/environment/zk_login.h"
#include "cmd/process/wait_policy.h"
#include "core/broker/zk/zk_reads.h"
#include "core/broker/zk/znode_acl.h"
#include "core/kafka/znode/paths.h"
#include "core/text/escape.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

using zk::KeeperCode;

// Replaces the error of a missing znode with an empty value.
template <class T>
std::expected<T, ToolError> empty_if_absent(admin::ZnodeResult<T> result) {
  if (result) return std::move(*result);
  if (result.error().code == KeeperCode::kNoNode) return T();
  return std::unexpected(keeper_error(result.error().code, result.error().path));
}

}  // namespace

ToolError keeper_error(KeeperCode code, const std::string& path) {
  const std::string name = zk::keeper_code_name(code);
  return {"org.apache.zookeeper.KeeperException$" + name + "Exception", "KeeperErrorCode = " + name + " for " + path};
}

std::expected<std::unique_ptr<Znodes>, ToolError> Znodes::open(const std::string& connect, ZkProperties overrides,
                                                               std::optional<bool> secure, int32_t session_ms,
                                                               int32_t connect_ms) {
  if (!client::parse_zk_connect(connect)) {
    return std::unexpected(illegal_argument("A HostProvider may not be empty!",
                                            "expected a ZooKeeper connect string: host:port[,host:port...][/chroot]"));
  }
  auto system = load_system_properties(Launcher::kKafkaTool);
  const auto login = system ? zk_client_login(*system) : std::unexpected(system.error());
  // Do not continue without the login: the tool would create world-writable znodes.
  if (!login)
    return std::unexpected(
        ToolError("java.lang.SecurityException", login.error().text(), "see the -D options in KAFKA_OPTS"));
  overrides.merge(*system);
  auto tls = zk_client_tls(overrides);
  if (!tls) {
    return std::unexpected(ToolError("org.apache.zookeeper.common.X509Exception$SSLContextException",
                                     tls.error().text(), "see the TLS settings for ZooKeeper in KAFKA_OPTS"));
  }
  client::ZkClientConfig config;
  config.connect = connect;
  config.session_timeout_ms = session_ms;
  config.retry_lost = true;
  config.sasl = *login;
  config.frame_max = zk_frame_max(overrides, broker::kZkResponseBytesMax);
  net::ConnectorOptions connector;
  connector.tls = std::move(*tls);
  connector.connect_timeout = zookeeper_connect_timeout(connect, connector.connect_timeout);
  const bool secure_acls = secure.value_or(config.sasl.has_value());
  std::unique_ptr<Znodes> znodes(new Znodes(std::move(connector), secure_acls));
  znodes->zookeeper_.open(std::move(config));
  const auto wait = [&](Duration timeout) {
    return znodes->zookeeper_.wait_for({client::ZkEvent::kConnected, client::ZkEvent::kAuthFailed}, timeout);
  };
  const Duration limit = wait_policy().timeout.value_or(ms(connect_ms));
  auto reached = wait(std::min(limit, kHopelessAfter));
  if (!reached && limit > kHopelessAfter && !wait_policy().gives_up(kHopelessAfter, znodes->zookeeper_.unreachable())) {
    reached = wait(limit - kHopelessAfter);
  }
  if (reached == client::ZkEvent::kConnected) return znodes;
  if (reached == client::ZkEvent::kAuthFailed) {
    return std::unexpected(
        ToolError("kafka.zookeeper.ZooKeeperClientAuthFailedException",
                  "Auth failed either before or while waiting for connection",
                  (*login && (*login)->kerberos ? "the Kerberos login to ZooKeeper at " + connect + " failed; it is"
                                                : "ZooKeeper at " + connect + " rejected the username or password") +
                      " in the Client section of the JAAS file set in KAFKA_OPTS"));
  }
  return std::unexpected(ToolError(
      "kafka.zookeeper.ZooKeeperClientTimeoutException", "Timed out waiting for connection while in state: CONNECTING",
      "no session with ZooKeeper at " + connect + "; `kz doctor " +
          shell_quote_for_display(connect.substr(0, connect.find_first_of(",/"))) + "` tests the address"));
}

Znodes::Znodes(net::ConnectorOptions connector, bool secure)
    : runtime_(std::move(connector)), zookeeper_(runtime_, {.on_hint = hint}), secure_(secure) {}

admin::ZnodeResult<admin::Znode> Znodes::get(const std::string& path) {
  if (auto known = read_ahead_.extract(path)) return std::move(known.mapped());
  return zookeeper_.run(admin::get_znode, path, false);
}

void Znodes::read_ahead(std::vector<std::string> paths) {
  auto nodes = zookeeper_.run(admin::get_znodes, paths);
  for (size_t i = 0; i < paths.size(); ++i) read_ahead_.insert_or_assign(std::move(paths[i]), std::move(nodes[i]));
}

std::expected<std::string, ToolError> Znodes::content(const std::string& path) {
  KZ_TRY(admin::Znode node, empty_if_absent(get(path)));
  return std::move(node.data).value_or("");
}

std::expected<std::vector<std::string>, ToolError> Znodes::children(const std::string& path) {
  return empty_if_absent(zookeeper_.run(admin::list_znode_children, path));
}

std::expected<bool, ToolError> Znodes::exists(const std::string& path) {
  const auto node = get(path);
  KZ_RETURN_IF_ERROR(empty_if_absent(node));
  return node.has_value();
}

KeeperCode Znodes::create(const std::string& path, const std::string& data, zk::CreateMode mode) {
  const auto once = [&] {
    return admin::znode_code(zookeeper_.run(admin::create_znode, path, data, broker::znode_acl(path, secure_), mode));
  };
  const KeeperCode code = once();
  const size_t slash = path.rfind('/');
  if (code != KeeperCode::kNoNode || slash == 0) return code;
  const KeeperCode parent = create(path.substr(0, slash), "");
  return parent == KeeperCode::kOk || parent == KeeperCode::kNodeExists ? once() : parent;
}

KeeperCode Znodes::try_create(const std::string& path) {
  using Op = client::ZkClient::Op;
  // The second operation always fails, which rolls back the first.
  const std::vector<Op> ops{Op::create(path, "", broker::znode_acl(path, secure_)), Op::check(path + "/absent", -1)};
  const auto result = zookeeper_.run(admin::change_znodes, ops);
  return !result && result.error().path == path ? result.error().code : KeeperCode::kOk;
}

KeeperCode Znodes::set(const std::string& path, const std::string& data, int32_t version) {
  return admin::znode_code(zookeeper_.run(admin::set_znode, path, data, version));
}

KeeperCode Znodes::set_or_create(const std::string& path, const std::string& data) {
  KeeperCode code = set(path, data);
  if (code == KeeperCode::kNoNode) code = create(path, data);
  return code == KeeperCode::kNodeExists ? set(path, data) : code;  // another client has just created it
}

KeeperCode Znodes::remove(const std::string& path, int32_t version) {
  return admin::znode_code(zookeeper_.run(admin::delete_znode, path, version));
}

KeeperCode Znodes::set_acl(const std::string& path, std::vector<zk::Acl> acl) {
  return admin::znode_code(zookeeper_.run(admin::set_znode_acl, path, std::move(acl), -1));
}

KeeperCode Znodes::create_topic(const std::string& name, const zkdata::TopicNode& node,
                                const config::ConfigMap& config) {
  using Op = client::ZkClient::Op;
  const std::string topic_path = zkpath::topic(name), config_path = zkpath::config("topics", name);
  const auto submit = [&](Op write_config) {
    std::vector<Op> ops;
    ops.push_back(Op::create(topic_path, zkdata::encode_topic(node), broker::znode_acl(topic_path, secure_)));
    ops.push_back(std::move(write_config));
    return admin::znode_code(zookeeper_.run(admin::change_znodes, std::move(ops)));
  };
  const std::string json = zkdata::encode_config(config);
  const Op create_config = Op::create(config_path, json, broker::znode_acl(config_path, secure_));
  KeeperCode code = submit(create_config);
  if (code == KeeperCode::kNoNode) {  // no broker has created the parent znodes yet
    for (const char* parent : {zkpath::kTopics, "/config/topics"}) create(parent, "");
    code = submit(create_config);
  }
  // A leftover configuration without a topic is overwritten. If the topic itself exists, this fails with kNodeExists
  // too.
  return code == KeeperCode::kNodeExists ? submit(Op::set(config_path, json)) : code;
}

std::expected<std::optional<zkdata::TopicNode>, ToolError> Znodes::topic(const std::string& name) {
  KZ_TRY(const std::string data, content(zkpath::topic(name)));
  if (data.empty()) return std::nullopt;
  auto node = zkdata::decode_topic(data);
  if (!node) return std::unexpected(illegal_argument(broker::invalid_assignment_message(zkpath::topic(name))));
  return *node;
}

std::expected<std::vector<kafka::BrokerRack>, ToolError> Znodes::live_brokers(bool rack_aware) {
  KZ_TRY(const auto ids, children(zkpath::kBrokerIds));
  std::vector<kafka::BrokerRack> brokers;
  size_t racks = 0;
  for (const auto& text : ids) {
    const BrokerId id = parse_integer<BrokerId>(text).value_or(-1);
    if (id < 0) continue;
    KZ_TRY(const std::string data, content(zkpath::broker(id)));
    auto node = zkdata::decode_broker(id, data);
    if (!node) continue;
    racks += node->rack.has_value();
    brokers.push_back({id, rack_aware ? node->rack : std::nullopt});
  }
  if (rack_aware && racks != 0 && racks != brokers.size()) {
    return std::unexpected(admin_operation(
        "Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment "
        "without rack information."));
  }
  std::sort(brokers.begin(), brokers.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  return brokers;
}

std::expected<config::ConfigMap, ToolError> Znodes::config(const std::string& type, const std::string& entity) {
  const std::string path = zkpath::config(type, entity);
  KZ_TRY(const std::string data, content(path));
  auto map = zkdata::decode_config(data);
  if (!map) return std::unexpected(illegal_argument(broker::invalid_config_message(path)));
  return std::move(*map);
}

Done Znodes::change_config(const std::string& type, const std::string& entity, const config::ConfigMap& before,
                           const config::ConfigMap& after) {
  const std::string path = zkpath::config(type, entity);
  for (;;) {
    const auto found = get(path);
    KZ_TRY(const admin::Znode node, empty_if_absent(found));
    auto current = zkdata::decode_config(node.data.value_or(""));
    if (!current) return std::unexpected(illegal_argument(broker::invalid_config_message(path)));

    std::erase_if(*current,
                  [&](const auto& entry) { return before.contains(entry.first) && !after.contains(entry.first); });
    for (const auto& [key, value] : after) {
      if (!before.contains(key) || before.at(key) != value) (*current)[key] = value;
    }

    const std::string json = zkdata::encode_config(*current);
    const KeeperCode code = found ? set(path, json, node.stat.version) : create(path, json);
    if (code == KeeperCode::kOk) break;
    if (code != (found ? KeeperCode::kBadVersion : KeeperCode::kNodeExists))
      return std::unexpected(keeper_error(code, path));
  }

  const KeeperCode c = create(zkpath::kConfigChangePrefix, zkdata::encode_config_change(type + "/" + entity),
                              zk::CreateMode::kPersistentSequential);
  if (c != KeeperCode::kOk) return std::unexpected(keeper_error(c, zkpath::kConfigChangePrefix));
  return {};
}

}  // namespace kz::cmd
