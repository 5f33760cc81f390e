#include "core/broker/admin/config_admin_manager.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string_view>

#include "core/broker/admin/logger_levels.h"
#include "core/broker/config_types.h"
#include "core/broker/zk/concurrent_tasks.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_reads.h"
#include "core/config/config_table.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/znode/paths.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::broker {

using kafka::ErrorCode;
namespace config_resource = kafka::config_resource;

namespace {

std::string describe_resource(const ConfigAlteration& a) {
  return fmt::format("ConfigResource(type={}, name='{}')",
                     a.resource_type == config_resource::kTopic ? "TOPIC" : "BROKER", a.resource_name);
}

std::vector<std::string> split_list(const std::string& text) {
  std::vector<std::string> out;
  for (size_t from = 0; from < text.size();) {
    const size_t comma = std::min(text.find(',', from), text.size());
    out.push_back(text.substr(from, comma - from));
    from = comma + 1;
  }
  return out;
}

// Replacing all keys does not need the old values, so it can repair a znode with invalid content.
std::expected<ConfigMap, ApiError> config_before(const ConfigAlteration& alteration, const ZkResult& node) {
  auto stored = stored_config(node);
  if (stored) return std::move(*stored);
  if (node.ok() && alteration.replace_all) return ConfigMap{};
  return std::unexpected(ApiError{ErrorCode::kUnknownServerError, stored.error().text()});
}

// Returns a write that succeeds only if the znode is unchanged since `read`.
ZkOp config_write(const std::string& path, const ZkResult& read, const ConfigMap& config) {
  if (!read.ok()) return ZkOp::create(path, zkdata::encode_config(config));
  return ZkOp::set(path, zkdata::encode_config(config), read.stat.version);
}

// A change and its notification are one multi. If the session ended between them, the other brokers would keep the old
// configuration, such as a shorter retention or a deleted credential. `entity` is the path below /config.
ZkRequest with_notification(ZkOp change, const std::string& entity) {
  return ZkRequest::multi(
      {std::move(change),
       ZkOp::create(zkpath::kConfigChangePrefix, zkdata::encode_config_change(entity), ZkMode::kPersistentSequential)});
}

bool touches_security(const ConfigAlteration& alteration, const ConfigMap& stored, const Endpoint& endpoint) {
  const auto affects_listener = [own = "listener.name." + lower(endpoint.listener) + "."](const std::string& key) {
    if (key.starts_with("listener.name.")) return key.starts_with(own) && !key.starts_with(own + "max.connection");
    return key.starts_with("listener") || config::listener_security_key(key);
  };
  return std::ranges::any_of(alteration.entries, affects_listener, &ConfigAlteration::Entry::name) ||
         (alteration.replace_all && std::ranges::any_of(stored, affects_listener, &ConfigMap::value_type::first));
}

// Selects only the listeners that the request affects. A store file that is being replaced must not block unrelated
// changes.
Security::StoreChange store_change(Broker& broker, const ConfigAlteration& alteration, const ConfigMap& stored,
                                   const ConfigMap& altered) {
  if (alteration.resource_type != config_resource::kBroker || alteration.resource_name.empty()) return {};
  Security::StoreChange out{broker.configs().copy_of_layers(), broker.configs().with(altered), {}};
  for (const auto config = out.wanted->current(); const Endpoint& endpoint : config->bind_endpoints) {
    if (touches_security(alteration, stored, endpoint)) out.listeners.push_back(endpoint);
  }
  return out;
}

// Encrypts the passwords in a broker's altered configuration.
std::expected<ConfigMap, ApiError> close_passwords(Broker& broker, const ConfigAlteration& alteration,
                                                   const ConfigMap& stored, ConfigMap altered) {
  auto closed = broker.passwords().close(std::move(altered), stored, broker.security().random);
  if (!closed) {
    return std::unexpected(
        ApiError{ErrorCode::kInvalidConfig,
                 fmt::format("Invalid config value for resource {}: Password encoder secret not configured",
                             describe_resource(alteration))});
  }
  if (alteration.replace_all) return std::move(*closed);

  // The altered configuration lacks the stored passwords that could not be decrypted. Keep those that the request does
  // not name.
  for (const ConfigPasswords::Opened before = broker.passwords().open(stored);
       const std::string& name : before.unreadable) {
    const bool named =
        std::ranges::find(alteration.entries, name, &ConfigAlteration::Entry::name) != alteration.entries.end();
    if (!named) closed->emplace(name, stored.at(name));  // it may be readable with another secret
  }
  return std::move(*closed);
}

// Removes the invalid broker values that the request does not change, such as those with config provider variables.
// Apache Kafka or a tool may have stored them. kz ignores them, and they must not cause a change of another key to be
// rejected.
ConfigMap without_ignored_values(ConfigMap config, const ConfigAlteration& alteration) {
  std::erase_if(config, [&](const auto& entry) {
    return !BrokerConfigs::validate_dynamic(ConfigMap{entry}, !alteration.resource_name.empty()) &&
           std::ranges::count(alteration.entries, entry.first, &ConfigAlteration::Entry::name) == 0;
  });
  return config;
}

ConfigAdminManager::StoredClients clients_in(const std::vector<std::string>& entities,
                                             const std::vector<ZkResult>& nodes) {
  ClientConfigs found;
  for (size_t i = 0; i < nodes.size(); ++i) {
    KZ_TRY(ConfigMap config, stored_config(nodes[i]));
    if (!config.empty()) found[entities[i]] = std::move(config);
  }
  return found;
}

// After "users/alice/clients/app" was removed, removes the znodes that only existed as its parents. ZooKeeper does not
// remove a znode that has children. A failure leaves an empty znode, which has no effect.
Task<> remove_empty_parents(ZkPort& zk, std::string entity) {
  const size_t clients = entity.find("/clients/", entity.find('/') + 1);
  if (clients == std::string::npos) co_return;
  const std::string user = "/config/" + entity.substr(0, clients);
  std::vector<ZkRequest> requests;
  // Remove "clients". The user's own znode goes too, if it holds no quota or credential.
  requests.push_back(ZkRequest::remove(user + "/clients"));
  requests.push_back(ZkRequest::get(user));
  const std::vector<ZkResult> results = co_await zk_send(zk, std::move(requests));
  const auto config = stored_config(results[1]);
  const bool user_is_empty = results[1].ok() && config && config->empty();
  if (!results[0].ok() || !user_is_empty) co_return;

  auto removing = zk_send(zk, ZkRequest::remove(user, results[1].stat.version));
  co_await removing;
}

// Splits the indexes of the alterations into rounds, whose entries can run concurrently. An entry runs after the
// earlier ones for its znode, its parent and its children, such as "users/alice" and "users/alice/clients/app".
std::vector<std::vector<size_t>> client_alteration_rounds(
    const std::vector<ConfigAdminManager::ClientAlteration>& alterations) {
  std::vector<std::vector<size_t>> rounds;
  std::map<std::string_view, size_t> after_znode, after_subtree;  // the first round that follows all its entries
  for (size_t i = 0; i < alterations.size(); ++i) {
    const std::string_view entity = alterations[i].path;
    const std::string_view top = entity.substr(0, entity.find('/', entity.find('/') + 1));
    const size_t due = entity == top ? after_subtree[top] : std::max(after_znode[top], after_znode[entity]);
    after_znode[entity] = due + 1;
    after_subtree[top] = std::max(after_subtree[top], due + 1);
    if (due == rounds.size()) rounds.emplace_back();
    rounds[due].push_back(i);
  }
  return rounds;
}

}  // namespace

ApiError znode_write_error(ZkCode code) {
  if (code != ZkCode::kMarshalling)
    return {ErrorCode::kUnknownServerError, fmt::format("ZooKeeper returned {} for a write", zk_code_name(code))};
  return {ErrorCode::kInvalidRequest,
          "ZooKeeper rejected a znode of this size: jute.maxbuffer of its servers allows 1 MB by default."};
}

void ConfigAdminManager::alter_configs(std::vector<ConfigAlteration> alterations, AlterMode mode, AlterDone done) {
  tasks_.spawn(run_alteration(std::move(alterations), mode == AlterMode::kValidateOnly), std::move(done));
}

Task<std::vector<ApiError>> ConfigAdminManager::run_alteration(std::vector<ConfigAlteration> alterations,
                                                               bool validate_only) {
  std::map<std::pair<int8_t, std::string_view>, int> occurrences;
  for (const ConfigAlteration& one : alterations) ++occurrences[{one.resource_type, one.resource_name}];

  // Only adjacent topics are changed concurrently. A topic's retention override must take effect before a shorter
  // cluster default that follows it in the request, and the validation of a broker's values depends on the defaults.
  const auto is_topic = [&](size_t i) { return alterations[i].resource_type == config_resource::kTopic; };
  std::vector<ApiError> results;
  while (results.size() < alterations.size()) {
    const size_t first = results.size();
    size_t end = first + 1;
    while (end < alterations.size() && is_topic(first) && is_topic(end)) ++end;
    auto altering = run_concurrently<ApiError>(executor_, end - first, [&](size_t i) {
      const ConfigAlteration& one = alterations[first + i];
      return alter_resource(one, occurrences.at({one.resource_type, one.resource_name}) > 1, validate_only);
    });
    std::vector<ApiError> errors = co_await altering;
    std::ranges::move(errors, std::back_inserter(results));
  }
  co_return results;
}

Task<ApiError> ConfigAdminManager::alter_resource(const ConfigAlteration& alteration, bool duplicate,
                                                  bool validate_only) {
  if (duplicate) co_return ApiError{ErrorCode::kInvalidRequest, "Each resource must appear at most once."};
  if (ApiError error = check_alteration(alteration); !error.ok()) co_return error;
  if (alteration.resource_type == config_resource::kBrokerLogger) {
    co_return alter_logger_levels(alteration.entries, validate_only);
  }
  auto altering = alter_stored(alteration, validate_only);
  co_return co_await altering;
}

ApiError ConfigAdminManager::check_alteration(const ConfigAlteration& alteration) const {
  std::set<std::string> names;
  std::vector<std::string> nulls;
  for (const ConfigAlteration::Entry& e : alteration.entries) {
    if (!names.insert(e.name).second) return {ErrorCode::kInvalidRequest, "Error due to duplicate config keys"};
    if (e.op != ConfigAlteration::Op::kDelete && !e.value) nulls.push_back(e.name);
    // For a logger, alter_logger_levels() rejects an unknown operation, with a different message.
    const bool known = e.op >= ConfigAlteration::Op::kSet && e.op <= ConfigAlteration::Op::kSubtract;
    if (!known && alteration.resource_type != config_resource::kBrokerLogger) {
      return {ErrorCode::kInvalidRequest, fmt::format("Unknown operations type {}", static_cast<int>(e.op))};
    }
  }
  if (!nulls.empty()) {
    return {ErrorCode::kInvalidRequest, fmt::format("Null value not supported for : {}", fmt::join(nulls, ", "))};
  }

  if (alteration.resource_type == config_resource::kTopic) {
    if (alteration.resource_name.empty()) {
      return {ErrorCode::kInvalidRequest, "Default topic resources are not allowed."};
    }
    if (!broker_.image()->topic(alteration.resource_name)) {
      return {ErrorCode::kUnknownTopicOrPartition,
              fmt::format("The topic '{}' does not exist.", alteration.resource_name)};
    }
    return {};
  }

  // Log levels can be changed only by IncrementalAlterConfigs.
  const bool logger = alteration.resource_type == config_resource::kBrokerLogger && !alteration.replace_all;
  if (alteration.resource_type != config_resource::kBroker && !logger) {
    return {ErrorCode::kInvalidRequest,
            fmt::format("Unknown resource type {}", static_cast<int>(alteration.resource_type))};
  }

  // An empty name means the default of all brokers. Any other name must be this broker's id, because only a broker
  // itself can validate its own configuration.
  if (alteration.resource_name.empty() && !logger) return {};
  const std::string& name = alteration.resource_name;
  const auto id = parse_integer<BrokerId>(name);
  if (!id) {
    return {ErrorCode::kInvalidRequest, fmt::format("Node id must be an integer, but it is: {}", name)};
  }
  if (*id != broker_.id()) {
    return {ErrorCode::kInvalidRequest,
            fmt::format("Unexpected broker id, expected {}, but received {}", broker_.id(), name)};
  }
  return {};
}

// Returns the configuration that results from applying the entries to `stored`, the content of the znode, if it is
// valid. A broker's passwords are stored encrypted. open() decrypts them, so the result has them in plain text.
std::expected<ConfigMap, ApiError> ConfigAdminManager::apply_alteration(const ConfigAlteration& alteration,
                                                                        const ConfigMap& stored) const {
  const bool topic = alteration.resource_type == config_resource::kTopic;
  ConfigMap out;
  if (!alteration.replace_all) out = topic ? stored : broker_.passwords().open(stored).config;

  for (const ConfigAlteration::Entry& e : alteration.entries) {
    using Op = ConfigAlteration::Op;
    if (e.op == Op::kDelete) {
      out.erase(e.name);
      continue;
    }
    if (e.op == Op::kSet) {
      out[e.name] = *e.value;
      continue;
    }

    // APPEND and SUBTRACT edit a list. If the key has no override yet, they start from its default.
    const config::ConfigKey* key = topic ? config::find_topic_key(e.name) : config::find_broker_key(e.name);
    const char* what = e.op == Op::kAppend ? "append" : "subtract";
    if (!key) {
      return std::unexpected(ApiError{ErrorCode::kInvalidConfig, fmt::format("Unknown config name: {}", e.name)});
    }
    if (key->type != config::ConfigType::kList) {
      return std::unexpected(ApiError{ErrorCode::kInvalidConfig,
                                      fmt::format("Config value {} is not allowed for config key: {}", what, e.name)});
    }
    const auto old = out.find(e.name);
    std::vector<std::string> values = split_list(old != out.end()     ? old->second
                                                 : key->default_value ? key->default_value
                                                                      : "");
    const std::vector<std::string> items = split_list(*e.value);
    if (e.op == Op::kAppend) {
      std::set<std::string> present(values.begin(), values.end());
      std::ranges::copy_if(items, std::back_inserter(values),
                           [&](const std::string& item) { return present.insert(item).second; });
    } else {
      // Each item removes the first remaining occurrence.
      std::multiset<std::string> unwanted(items.begin(), items.end());
      std::erase_if(values, [&](const std::string& value) { return !unwanted.extract(value).empty(); });
    }
    out[e.name] = join(values, ",");
  }

  // Validate the resulting configuration as a whole. For a broker resource, a name that is not empty means this
  // broker's own configuration, and an empty one the default of all brokers. For a topic, an unknown key or invalid
  // value is accepted if it is unchanged from `stored`, because a newer broker may have written it.
  if (!topic) {
    const ConfigMap applied = without_ignored_values(out, alteration);
    Fallible<void> valid = BrokerConfigs::validate_dynamic(applied, !alteration.resource_name.empty());
    if (valid) valid = broker_.configs().check_thread_counts(applied);
    if (valid && !alteration.resource_name.empty()) valid = broker_.configs().check_listeners(applied);
    if (valid) valid = broker_.configs().check_consistency(!alteration.resource_name.empty(), out);
    if (valid && !alteration.resource_name.empty()) {
      valid = check_listener_security(*broker_.configs().with(out), broker_.security().jaas);
    }
    // Apache Kafka returns INVALID_REQUEST here, without the resource name (KAFKA-13609).
    if (!valid) return std::unexpected(ApiError{ErrorCode::kInvalidRequest, valid.error().text()});
  } else if (auto valid = config::validate_topic_config(out, stored); !valid) {
    // Apache Kafka adds the resource name to a ConfigException, but not to an InvalidConfigurationException.
    std::string text = std::move(valid.error().message);
    if (valid.error().kind != config::ConfigProblem::Kind::kUnknownKey &&
        valid.error().kind != config::ConfigProblem::Kind::kConflict) {
      text = fmt::format("Invalid config value for resource {}: {}", describe_resource(alteration), text);
    }
    return std::unexpected(ApiError{ErrorCode::kInvalidConfig, std::move(text)});
  }
  return out;
}

// Applies the alteration of a topic or a broker to its znode under /config. The "stores" are the key stores, trust
// stores and keytabs of the listeners, which are files that the broker's host process loads.
Task<ApiError> ConfigAdminManager::alter_stored(const ConfigAlteration& alteration, bool validate_only) {
  const bool is_topic = alteration.resource_type == config_resource::kTopic;
  const std::string type = is_topic ? "topics" : "brokers";
  std::string entity = alteration.resource_name;
  // check_alteration() also accepts a broker's id in a form such as "01".
  if (!is_topic) entity = entity.empty() ? std::string(zkpath::kDefaultEntity) : std::to_string(broker_.id());
  const std::string path = zkpath::config(type, entity);
  const Security::Stores& stores = broker_.security().stores;
  bool changes_stores = false;
  std::string notification;

  // Read, change and write the znode. Start again if another writer changes it in between.
  for (;;) {
    auto reading = zk_send(zk_, ZkRequest::get(path));
    const ZkResult znode = co_await reading;
    const auto before = config_before(alteration, znode);
    if (!before) co_return before.error();
    auto config = apply_alteration(alteration, *before);
    if (!config) co_return std::move(config.error());

    // If the change affects a listener's security, check that its stores are usable before anything is written.
    Security::StoreChange change = store_change(broker_, alteration, *before, *config);
    changes_stores = stores.check && !change.listeners.empty();
    if (changes_stores) {
      Future<Fallible<void>> checking;
      stores.check(std::move(change), checking.callback());
      const Fallible<void> usable = co_await checking;
      if (!usable) co_return ApiError{ErrorCode::kInvalidRequest, usable.error().text()};
    }

    if (!is_topic) config = close_passwords(broker_, alteration, *before, std::move(*config));
    if (!config) co_return std::move(config.error());
    if (validate_only) co_return ApiError{};

    log_.info("Updating {} {} with new configuration : {}", is_topic ? "topic" : "broker", entity,
              without_passwords(*config));
    auto writing = zk_send(zk_, with_notification(config_write(path, znode, *config), type + "/" + entity));
    const ZkResult written = co_await writing;
    if (written.ok()) {
      notification = written.results.back().path;
      break;
    }

    // A conflict means that another writer changed, created or deleted the znode. Retrying preserves its change.
    const ZkCode code = written.results.empty() ? written.code : written.results.front().code;
    const ZkCode existence_conflict = znode.ok() ? ZkCode::kNoNode : ZkCode::kNodeExists;
    if (code != ZkCode::kBadVersion && code != existence_conflict) co_return znode_write_error(written.code);
  }

  // The response waits until this broker has applied the change, and has loaded any new stores.
  auto applying = await_applied(std::move(notification));
  const ApiError notified = co_await applying;
  if (changes_stores) {
    Future<bool> loaded;
    stores.when_loaded([resume = loaded.callback()] { resume(true); });
    co_await loaded;
  }
  co_return notified;
}

Task<ApiError> ConfigAdminManager::notify_change(std::string entity_path) {
  auto creating = zk_send(zk_, ZkRequest::create(zkpath::kConfigChangePrefix, zkdata::encode_config_change(entity_path),
                                                 ZkMode::kPersistentSequential));
  const ZkResult created = co_await creating;
  if (!created.ok()) co_return znode_write_error(created.code);
  auto applying = await_applied(created.path);
  co_return co_await applying;
}

Task<ApiError> ConfigAdminManager::await_applied(std::string notification) {
  if (const auto sequence = zkpath::sequence_of(notification)) {
    Future<bool> applied;
    changes_.when_applied(*sequence, [resume = applied.callback()] { resume(true); });
    co_await applied;
  }
  co_return ApiError{};
}

void ConfigAdminManager::read_topic_configs(std::vector<std::string> topics,
                                            std::move_only_function<void(const TopicConfigs&)> done) {
  tasks_.spawn(load_topic_configs(std::move(topics)), std::move(done));
}

Task<ConfigAdminManager::TopicConfigs> ConfigAdminManager::load_topic_configs(std::vector<std::string> topics) {
  std::vector<ZkRequest> reads;
  for (const std::string& topic : topics) reads.push_back(ZkRequest::get(zkpath::config("topics", topic)));
  const std::vector<ZkResult> znodes = co_await zk_send(zk_, std::move(reads));
  TopicConfigs found;
  for (size_t i = 0; i < topics.size(); ++i) found[topics[i]] = stored_config(znodes[i]);
  co_return found;
}

void ConfigAdminManager::read_client_configs(std::move_only_function<void(const StoredClients&)> done) {
  tasks_.spawn(load_client_configs(), std::move(done));
}

Task<ConfigAdminManager::StoredClients> ConfigAdminManager::load_client_configs() {
  Future<ConfigEntities> listing;
  list_config_entities(zk_, {"users", "clients", "ips"}, listing.callback());
  const ConfigEntities entities = co_await listing;
  if (!entities) co_return failure(read_failure(entities.error()));
  std::vector<ZkRequest> reads;
  for (const std::string& entity : *entities) reads.push_back(ZkRequest::get("/config/" + entity));
  const std::vector<ZkResult> znodes = co_await zk_send(zk_, std::move(reads));
  co_return clients_in(*entities, znodes);
}

// ---- SCRAM credentials and client quotas ----
// Source: AdminZkClient.changeConfigs, KafkaZkClient.setOrCreateEntityConfigs @ 3.4.0.

void ConfigAdminManager::alter_client_configs(std::vector<ClientAlteration> alterations, AlterMode mode,
                                              AlterDone done) {
  tasks_.spawn(run_client_alteration(std::move(alterations), mode == AlterMode::kValidateOnly), std::move(done));
}

Task<std::vector<ApiError>> ConfigAdminManager::run_client_alteration(std::vector<ClientAlteration> alterations,
                                                                      bool validate_only) {
  std::vector<ApiError> results(alterations.size());
  const std::vector<std::vector<size_t>> rounds = client_alteration_rounds(alterations);
  for (const std::vector<size_t>& indexes : rounds) {
    auto altering = run_concurrently<ApiError>(
        executor_, indexes.size(), [&](size_t k) { return alter_client(alterations[indexes[k]], validate_only); });
    std::vector<ApiError> errors = co_await altering;
    for (size_t k = 0; k < indexes.size(); ++k) results[indexes[k]] = std::move(errors[k]);
  }
  co_return results;
}

Task<ApiError> ConfigAdminManager::alter_client(const ClientAlteration& alteration, bool validate_only) {
  const std::string& entity = alteration.path;
  const std::string path = "/config/" + entity;
  std::optional<ConfigMap> attempted;  // the content of the last write that had a version conflict

  for (;;) {
    auto reading = zk_send(zk_, ZkRequest::get(path));
    const ZkResult znode = co_await reading;
    const auto stored = stored_config(znode);
    if (!stored) co_return ApiError{ErrorCode::kUnknownServerError, stored.error().text()};
    // A write that is sent again after a connection loss conflicts with itself. A deletion cannot be applied twice.
    if (attempted == *stored) break;

    auto config = alteration.change(*stored);
    if (!config) co_return std::move(config.error());
    if (validate_only) co_return ApiError{};

    // An entity without any configuration is removed, and not left as an empty znode (KAFKA-14285).
    if (config->empty()) {
      if (!znode.ok()) break;
      auto removing = zk_send(zk_, with_notification(ZkOp::remove(path, znode.stat.version), entity));
      const ZkResult removed = co_await removing;
      if (removed.code == ZkCode::kBadVersion) continue;
      if (removed.ok() || removed.code == ZkCode::kNoNode) {
        auto cleaning = remove_empty_parents(zk_, entity);
        co_await cleaning;
        if (!removed.ok()) break;
        auto applying = await_applied(removed.results.back().path);
        co_return co_await applying;
      }
      // The znode has children, or may be written but not removed. It gets an empty configuration instead.
    }

    // The entity's parents may not exist yet, as for "users/alice/clients/app". The creates may fail with NODEEXISTS;
    // only the final set, which is conditional on the version, must succeed.
    std::vector<ZkRequest> writes;
    for (size_t slash = entity.find('/'); slash != std::string::npos; slash = entity.find('/', slash + 1)) {
      writes.push_back(ZkRequest::create("/config/" + entity.substr(0, slash)));
    }
    writes.push_back(ZkRequest::create(path, zkdata::encode_config({})));
    writes.push_back(with_notification(
        ZkOp::set(path, zkdata::encode_config(*config), znode.ok() ? znode.stat.version : 0), entity));
    const std::vector<ZkResult> written = co_await zk_send(zk_, std::move(writes));
    const std::vector<ZkOpResult>& steps = written.back().results;  // the set and the notification
    if (written.back().ok()) {
      auto applying = await_applied(steps.back().path);
      co_return co_await applying;
    }

    // BadVersion means that another writer succeeded since the read. Retrying preserves its change.
    if (written.back().code == ZkCode::kBadVersion) {
      attempted = std::move(*config);
      continue;
    }
    // NoNode means that another writer removed the znode or a parent, unless a create was rejected.
    const auto rejected = [](const ZkResult& r) {
      return !r.ok() && r.code != ZkCode::kNodeExists && r.code != ZkCode::kNoNode;
    };
    if (const auto failure = std::ranges::find_if(written, rejected); failure != written.end()) {
      co_return znode_write_error(failure->code);
    }
    // No retry helps if /config or /config/changes is missing.
    if (written.front().code == ZkCode::kNoNode || (!steps.empty() && steps.back().code == ZkCode::kNoNode)) {
      co_return znode_write_error(ZkCode::kNoNode);
    }
  }

  // The znode is already as requested. A notification makes sure that this broker knows that when it responds.
  auto notifying = notify_change(entity);
  co_return co_await notifying;
}

}  // namespace kz::broker
