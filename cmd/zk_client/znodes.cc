#include "cmd/zk_client/znodes.h"

#include <algorithm>
#include <numeric>

#include "cmd/environment/system_properties.h"
#include "cmd/environment/zk_login.h"
#include "cmd/process/wait_policy.h"
#include "core/admin/partial_change.h"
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

// Keeps the outcome of each update, and the error of the first that failed.
class UpdateOutcomes {
 public:
  explicit UpdateOutcomes(size_t count) : outcomes_(count, Outcome::kApplied), result_{count} {}

  void fail(size_t index, ToolError error) {
    outcomes_[index] = Outcome::kFailed;
    if (index < result_.first_failure) result_ = {index, std::unexpected(std::move(error))};
  }
  void fail(size_t index, const admin::ZnodeError& error) {
    fail(index, keeper_error(error.code, error.path));
    if (error.code == KeeperCode::kConnectionLoss || error.code == KeeperCode::kSessionExpired)
      outcomes_[index] = Outcome::kUnknown;
  }
  ChangeOutcome result(const std::vector<ZnodeUpdate>& updates) && {
    if (result_.status) return std::move(result_);
    admin::PartialChange change;
    for (size_t i = 0; i < updates.size(); ++i) change.add(updates[i].label, outcomes_[i]);
    result_.status.error().hint = change.explain("change", result_.status.error().hint);
    return std::move(result_);
  }

 private:
  using Outcome = admin::PartialChange::Outcome;
  std::vector<Outcome> outcomes_;
  ChangeOutcome result_;
};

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

std::expected<std::vector<std::vector<std::string>>, ToolError> Znodes::children_of_each(
    const std::vector<std::string>& paths) {
  std::vector<std::vector<std::string>> out;
  for (auto& listing : run_pipelined(zookeeper_, paths, admin::list_znode_children)) {
    KZ_TRY(auto names, empty_if_absent(std::move(listing)));
    out.push_back(std::move(names));
  }
  return out;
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

std::expected<std::vector<client::ZkClient::Op>, ToolError> Znodes::transaction_for(
    const ZnodeUpdate& update, const admin::ZnodeResult<admin::Znode>& node) const {
  using Op = client::ZkClient::Op;
  const ZnodeUpdate::Content before = node ? std::optional(node->data.value_or("")) : std::nullopt;
  KZ_TRY(const ZnodeUpdate::Content after, update.change(before));
  std::vector<Op> ops;
  if (after == before && !(after && update.writes_unchanged)) return ops;
  ops.push_back(!after   ? Op::remove(update.path, node->stat.version)
                : before ? Op::set(update.path, *after, node->stat.version)
                         : Op::create(update.path, *after, broker::znode_acl(update.path, secure_)));
  if (const std::string& prefix = update.notification_prefix; !prefix.empty()) {
    ops.push_back(Op::create(prefix, update.notification, broker::znode_acl(prefix, secure_),
                             static_cast<int32_t>(zk::CreateMode::kPersistentSequential)));
  }
  return ops;
}

ChangeOutcome Znodes::update(const std::vector<ZnodeUpdate>& updates) {
  using Op = client::ZkClient::Op;
  discard_read_ahead();
  UpdateOutcomes outcomes(updates.size());
  std::vector<size_t> pending(updates.size());
  std::ranges::iota(pending, size_t{0});
  while (!pending.empty()) {
    const auto nodes = run_pipelined(zookeeper_, pending, [&](client::ZkClient& zookeeper, size_t index) {
      return admin::get_znode(zookeeper, updates[index].path, false);
    });
    std::vector<size_t> sent;
    std::vector<std::vector<Op>> transactions;
    for (size_t i = 0; i < pending.size(); ++i) {
      if (!nodes[i] && nodes[i].error().code != KeeperCode::kNoNode) {
        outcomes.fail(pending[i], nodes[i].error());
      } else if (auto ops = transaction_for(updates[pending[i]], nodes[i]); !ops) {
        outcomes.fail(pending[i], std::move(ops.error()));
      } else if (!ops->empty()) {
        sent.push_back(pending[i]);
        transactions.push_back(std::move(*ops));
      }
    }

    const auto results = run_pipelined(zookeeper_, transactions, admin::change_znodes);
    pending.clear();
    std::map<std::string, KeeperCode> created_parents;
    for (size_t i = 0; i < sent.size(); ++i) {
      if (results[i]) continue;
      admin::ZnodeError error = results[i].error();
      const Op& write = transactions[i].front();
      const bool own = error.path == write.path;
      bool retry = own && (error.code == KeeperCode::kBadVersion || error.code == KeeperCode::kNodeExists ||
                           error.code == KeeperCode::kNoNode);
      if (error.code == KeeperCode::kNoNode && (!own || write.kind == Op::Kind::kCreate)) {
        const std::string parent = error.path.substr(0, error.path.rfind('/'));
        if (!created_parents.contains(parent)) created_parents[parent] = create(parent, "");
        error.code = created_parents[parent];
        retry = error.code == KeeperCode::kOk || error.code == KeeperCode::kNodeExists;
      }
      if (retry) {
        pending.push_back(sent[i]);
      } else {
        outcomes.fail(sent[i], error);
      }
    }
  }
  return std::move(outcomes).result(updates);
}

SubtreeAclErrors Znodes::reset_subtree_acls(std::vector<std::string> roots) {
  const auto acl_of = [this](const std::string& path) { return broker::znode_acl(path, secure_); };
  return set_subtree_acls(zookeeper_, std::move(roots), acl_of, -1);
}

KeeperCode Znodes::set_acl(const std::string& path, std::vector<zk::Acl> acl) {
  return admin::znode_code(zookeeper_.run(admin::set_znode_acl, path, std::move(acl), -1));
}

std::vector<KeeperCode> Znodes::create_topics(const std::vector<TopicZnodes>& topics) {
  using Op = client::ZkClient::Op;
  std::vector<KeeperCode> codes(topics.size(), KeeperCode::kNoNode);
  const auto write = [&](client::ZkClient& zookeeper, size_t index) {
    const TopicZnodes& wanted = topics[index];
    const std::string topic_path = zkpath::topic(wanted.name), config_path = zkpath::config("topics", wanted.name);
    const std::string json = zkdata::encode_config(wanted.overrides);
    std::vector<Op> ops;
    ops.push_back(Op::create(topic_path, zkdata::encode_topic(wanted.node), broker::znode_acl(topic_path, secure_)));
    // A leftover configuration without a topic is overwritten. If the topic itself exists, this fails with kNodeExists
    // again.
    ops.push_back(codes[index] == KeeperCode::kNodeExists
                      ? Op::set(config_path, json)
                      : Op::create(config_path, json, broker::znode_acl(config_path, secure_)));
    return admin::change_znodes(zookeeper, std::move(ops));
  };
  const auto write_those_with = [&](KeeperCode code) {
    std::vector<size_t> due;
    for (size_t i = 0; i < codes.size(); ++i) {
      if (codes[i] == code) due.push_back(i);
    }
    const auto results = run_pipelined(zookeeper_, due, write);
    for (size_t i = 0; i < due.size(); ++i) codes[due[i]] = admin::znode_code(results[i]);
  };
  write_those_with(KeeperCode::kNoNode);
  if (std::ranges::contains(codes, KeeperCode::kNoNode)) {  // no broker has created the parent znodes yet
    for (const char* parent : {zkpath::kTopics, "/config/topics"}) create(parent, "");
    write_those_with(KeeperCode::kNoNode);
  }
  write_those_with(KeeperCode::kNodeExists);
  return codes;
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

ZnodeUpdate config_update(const std::string& type, const std::string& entity, config::ConfigMap before,
                          config::ConfigMap after) {
  using Content = ZnodeUpdate::Content;
  const std::string path = zkpath::config(type, entity);
  auto change = [path, was = std::move(before),
                 wanted = std::move(after)](const Content& data) -> std::expected<Content, ToolError> {
    auto current = zkdata::decode_config(data.value_or(""));
    if (!current) return std::unexpected(illegal_argument(broker::invalid_config_message(path)));
    std::erase_if(*current,
                  [&](const auto& entry) { return was.contains(entry.first) && !wanted.contains(entry.first); });
    for (const auto& [key, value] : wanted) {
      if (!was.contains(key) || was.at(key) != value) (*current)[key] = value;
    }
    return zkdata::encode_config(*current);
  };
  return {.label = path,
          .path = path,
          .change = std::move(change),
          .notification_prefix = zkpath::kConfigChangePrefix,
          .notification = zkdata::encode_config_change(type + "/" + entity),
          .writes_unchanged = true};
}

}  // namespace kz::cmd
