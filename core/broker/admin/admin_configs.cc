// The configuration part of AdminManager: AlterConfigs and IncrementalAlterConfigs (KIP-226, KIP-339).
// Source: ZkAdminManager.alterConfigs, incrementalAlterConfigs, ConfigAdminManager.scala @ 3.4.0.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>

#include <algorithm>
#include <charconv>
#include <map>
#include <string_view>

#include "core/text/text.h"
#include "core/broker/admin/admin_manager.h"
#include "core/broker/admin/logger_levels.h"
#include "core/broker/zk/paths.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_reads.h"
#include "core/config/config_table.h"
#include "core/config/variables.h"
#include "core/kafka/config_resource.h"

namespace kz::broker {

using kafka::ErrorCode;
namespace config_resource = kafka::config_resource;

namespace {

std::string show(const ConfigAlteration& a) {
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

// Who replaces all keys needs none of the old ones, and so mends a znode that holds something else.
std::expected<ConfigMap, ApiError> config_before(const ConfigAlteration& alteration, const ZkResult& node) {
  auto stored = stored_config(node);
  if (stored) return std::move(*stored);
  if (node.ok() && alteration.replace_all) return ConfigMap{};
  return std::unexpected(ApiError{ErrorCode::kUnknownServerError, std::move(stored.error())});
}

bool touches_security(const ConfigAlteration& alteration, const ConfigMap& stored, const Endpoint& endpoint) {
  const auto theirs = [own = "listener.name." + lower(endpoint.listener) + "."](const std::string& key) {
    if (key.starts_with("listener.name.")) return key.starts_with(own) && !key.starts_with(own + "max.connection");
    return key.starts_with("listener") || listener_security_key(key);
  };
  return std::ranges::any_of(alteration.entries, theirs, &ConfigAlteration::Entry::name) ||
         (alteration.replace_all && std::ranges::any_of(stored, theirs, &ConfigMap::value_type::first));
}

// Those that Apache's broker has stored count for nothing here, and are no reason to refuse another key.
ConfigMap without_stored_variables(ConfigMap config, const ConfigAlteration& alteration) {
  std::erase_if(config, [&](const auto& entry) {
    return first_variable(entry.second) &&
           std::ranges::count(alteration.entries, entry.first, &ConfigAlteration::Entry::name) == 0;
  });
  return config;
}

AdminManager::StoredClients clients_in(const std::vector<std::string>& entities, const std::vector<ZkResult>& nodes) {
  ClientConfigs found;
  for (size_t i = 0; i < nodes.size(); ++i) {
    KZ_TRY(ConfigMap config, stored_config(nodes[i]));
    if (!config.empty()) found[entities[i]] = std::move(config);
  }
  return found;
}

}  // namespace

struct AdminManager::Alteration {
  std::vector<ConfigAlteration> all;
  std::map<std::pair<int8_t, std::string_view>, int> named;  // how often `all` has each resource
  std::vector<ApiError> results;
  bool validate_only = false;
  AlterDone done;
};

void AdminManager::alter_configs(std::vector<ConfigAlteration> alterations, bool validate_only, AlterDone done) {
  auto a = std::make_shared<Alteration>();
  a->all = std::move(alterations);
  for (const ConfigAlteration& one : a->all) ++a->named[{one.resource_type, one.resource_name}];
  a->validate_only = validate_only;
  a->done = std::move(done);
  post([this, a] { alter_next(a); });
}

ApiError AdminManager::check_alteration(const ConfigAlteration& alteration) const {
  std::set<std::string> names;
  std::vector<std::string> nulls;
  for (const ConfigAlteration::Entry& e : alteration.entries) {
    if (!names.insert(e.name).second) return {ErrorCode::kInvalidRequest, "Error due to duplicate config keys"};
    if (e.op != ConfigAlteration::Op::kDelete && !e.value) nulls.push_back(e.name);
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
  const bool logger = alteration.resource_type == config_resource::kBrokerLogger && !alteration.replace_all;
  if (alteration.resource_type != config_resource::kBroker && !logger) {
    return {ErrorCode::kInvalidRequest,
            fmt::format("Unknown resource type {}", static_cast<int>(alteration.resource_type))};
  }
  if (alteration.resource_name.empty() && !logger) return {};
  const std::string& name = alteration.resource_name;
  BrokerId id = -1;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), id);
  if (error != std::errc{} || end != name.data() + name.size()) {
    return {ErrorCode::kInvalidRequest, fmt::format("Node id must be an integer, but it is: {}", name)};
  }
  if (id != broker_.id()) {
    return {ErrorCode::kInvalidRequest,
            fmt::format("Unexpected broker id, expected {}, but received {}", broker_.id(), name)};
  }
  return {};
}

std::expected<ConfigMap, ApiError> AdminManager::altered(const ConfigAlteration& alteration,
                                                         const ConfigMap& stored) const {
  const bool topic = alteration.resource_type == config_resource::kTopic;
  const ConfigPasswords& passwords = broker_.passwords();
  ConfigPasswords::Opened before;
  if (!alteration.replace_all) before = topic ? ConfigPasswords::Opened{stored, {}, false} : passwords.open(stored);
  ConfigMap out = std::move(before.config);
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
    const ConfigKey* key = topic ? find_topic_key(e.name) : find_broker_key(e.name);
    const char* what = e.op == Op::kAppend ? "append" : "subtract";
    if (!key) {
      return std::unexpected(ApiError{ErrorCode::kInvalidConfig, fmt::format("Unknown config name: {}", e.name)});
    }
    if (key->type != ConfigType::kList) {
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
      // Each mention removes the first occurrence that is left.
      std::multiset<std::string> unwanted(items.begin(), items.end());
      std::erase_if(values, [&](const std::string& value) { return !unwanted.extract(value).empty(); });
    }
    out[e.name] = fmt::format("{}", fmt::join(values, ","));
  }
  if (!topic) {
    std::expected<void, std::string> valid =
        BrokerConfigs::validate_dynamic(without_stored_variables(out, alteration), !alteration.resource_name.empty());
    if (valid) valid = broker_.configs().check_thread_counts(out);
    if (valid && !alteration.resource_name.empty()) valid = broker_.configs().check_listeners(out);
    if (valid) valid = broker_.configs().check_consistency(!alteration.resource_name.empty(), out);
    if (valid && !alteration.resource_name.empty()) {
      const Security& security = broker_.security();
      const auto wanted = broker_.configs().with(out);
      std::string why = unusable_listener(*wanted, security.jaas);
      // A store that is just being replaced must not be in the way of a throttle, or of another listener's store.
      for (const auto config = wanted->current(); const Endpoint& endpoint : config->bind_endpoints) {
        if (!why.empty() || !security.unusable_store || !touches_security(alteration, stored, endpoint)) continue;
        why = security.unusable_store(broker_.configs(), *wanted, security.jaas, endpoint);
      }
      if (!why.empty()) valid = std::unexpected(std::move(why));
    }
    // Java's says InvalidRequest here, and leaves the resource's name out (KAFKA-13609).
    if (!valid) return std::unexpected(ApiError{ErrorCode::kInvalidRequest, std::move(valid.error())});
    auto closed = passwords.close(std::move(out), stored, broker_.security().random);
    if (!closed) {
      return std::unexpected(
          ApiError{ErrorCode::kInvalidConfig,
                   fmt::format("Invalid config value for resource {}: Password encoder secret not configured",
                               show(alteration))});
    }
    for (const std::string& name : before.unreadable) {
      const bool named =
          std::ranges::find(alteration.entries, name, &ConfigAlteration::Entry::name) != alteration.entries.end();
      if (!named) closed->emplace(name, stored.at(name));  // another secret may be the right one
    }
    return std::move(*closed);
  } else if (auto valid = validate_topic_config(out, stored); !valid) {
    // Java's ConfigException is wrapped with the resource's name, its InvalidConfigurationException is not.
    const bool plain = valid.error().starts_with("Unknown topic config name") || valid.error().starts_with("conflict");
    std::string text = plain ? std::move(valid.error())
                             : fmt::format("Invalid config value for resource {}: {}", show(alteration), valid.error());
    return std::unexpected(ApiError{ErrorCode::kInvalidConfig, std::move(text)});
  }
  return out;
}

// A loop: a client may name any number of resources that need no look at ZooKeeper.
void AdminManager::alter_next(std::shared_ptr<Alteration> a) {
  while (a->results.size() < a->all.size()) {
    const ConfigAlteration& alteration = a->all[a->results.size()];
    const bool repeated = a->named.at({alteration.resource_type, alteration.resource_name}) > 1;
    ApiError problem = repeated ? ApiError{ErrorCode::kInvalidRequest, "Each resource must appear at most once."}
                                : check_alteration(alteration);
    if (!problem.ok()) {
      a->results.push_back(std::move(problem));
    } else if (alteration.resource_type == config_resource::kBrokerLogger) {
      a->results.push_back(alter_logger_levels(alteration.entries, a->validate_only));
    } else {
      alter_stored(std::move(a));
      return;
    }
  }
  a->done(std::move(a->results));
}

void AdminManager::alter_stored(std::shared_ptr<Alteration> a) {
  const ConfigAlteration& alteration = a->all[a->results.size()];
  const std::string type = alteration.resource_type == config_resource::kTopic ? "topics" : "brokers";
  const std::string entity = alteration.resource_name.empty() ? zkpath::kDefaultEntity : alteration.resource_name;
  zk_.get(zkpath::config(type, entity), false, alive([this, a, type, entity](const ZkResult& r) mutable {
            const ConfigAlteration& wanted = a->all[a->results.size()];
            auto config = config_before(wanted, r);
            if (config) config = altered(wanted, *config);
            if (!config || a->validate_only) {
              a->results.push_back(config ? ApiError{} : std::move(config.error()));
              alter_next(std::move(a));
              return;
            }
            log_.info("Updating {} {} with new configuration : {}", type == "topics" ? "topic" : "broker", entity,
                      without_passwords(*config));
            write_config(r, *config, alive([this, a, type, entity](ZkCode code) {
                           // Each repetition means that another writer succeeded; its change must not be lost.
                           if (code == ZkCode::kBadVersion) return alter_stored(a);
                           if (code != ZkCode::kOk) {
                             a->results.push_back(write_error(code));
                             alter_next(a);
                             return;
                           }
                           note_change(
                               type + "/" + entity, alive([this, a](ZkCode noted) {
                                 const bool ok = noted == ZkCode::kOk;
                                 a->results.push_back({ok ? ErrorCode::kNone : ErrorCode::kUnknownServerError, {}});
                                 alter_next(a);
                               }));
                         }));
          }));
}

void AdminManager::write_config(const ZkResult& read, const ConfigMap& config,
                                std::move_only_function<void(ZkCode)> done) {
  const ZkCode conflict = read.ok() ? ZkCode::kNoNode : ZkCode::kNodeExists;
  auto written = alive([conflict, d = std::move(done)](const ZkResult& r) mutable {
    d(r.code == conflict ? ZkCode::kBadVersion : r.code);
  });
  if (read.ok()) {
    zk_.set(read.path, encode_config(config), read.stat.version, std::move(written));
  } else {
    zk_.create(read.path, encode_config(config), ZkMode::kPersistent, std::move(written));
  }
}

void AdminManager::note_change(std::string entity_path, std::move_only_function<void(ZkCode)> done) {
  zk_.create(zkpath::kConfigChangePrefix, encode_config_change(entity_path), ZkMode::kPersistentSequential,
             alive([this, d = std::move(done)](const ZkResult& r) mutable {
               const auto sequence = zkpath::sequence_of(r.path);
               if (!r.ok() || !sequence) {
                 d(r.code);
                 return;
               }
               changes_.when_applied(*sequence, [e = std::move(d)]() mutable { e(ZkCode::kOk); });
             }));
}

void AdminManager::read_topic_configs(std::vector<std::string> topics,
                                      std::move_only_function<void(const TopicConfigs&)> done) {
  post([this, names = std::move(topics), d = std::move(done)]() mutable {
    std::vector<ZkRequest> reads;
    for (const std::string& name : names) reads.push_back(ZkRequest::get(zkpath::config("topics", name)));
    zk_all(zk_, std::move(reads),
           alive([topics = std::move(names), told = std::move(d)](const std::vector<ZkResult>& results) mutable {
             TopicConfigs found;
             for (size_t i = 0; i < topics.size(); ++i) found[topics[i]] = stored_config(results[i]);
             told(found);
           }));
  });
}

void AdminManager::read_client_configs(std::move_only_function<void(const StoredClients&)> done) {
  auto read = alive([this, d = std::move(done)](ConfigEntities listed) mutable {
    if (!listed) return d(std::unexpected(read_failure(listed.error())));
    std::vector<ZkRequest> reads;
    for (const std::string& entity : *listed) reads.push_back(ZkRequest::get("/config/" + entity));
    zk_all(zk_, std::move(reads),
           alive([entities = std::move(*listed), told = std::move(d)](const std::vector<ZkResult>& nodes) mutable {
             told(clients_in(entities, nodes));
           }));
  });
  post([this, r = std::move(read)]() mutable { list_config_entities(zk_, {"users", "clients", "ips"}, std::move(r)); });
}

}  // namespace kz::broker
