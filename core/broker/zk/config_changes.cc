#include "core/broker/zk/config_changes.h"

#include <algorithm>
#include <utility>

#include "core/broker/zk/zk_reads.h"
#include "core/kafka/znode/paths.h"

namespace kz::broker {
namespace {

std::string entity_in(const ZkResult& node) { return node.path.substr(std::string_view("/config/").size()); }

ConfigMap keeping_all_records() {
  return {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};
}

// Apply changes in write order. A topic's retention override must take effect before a later, shorter cluster default.
void sort_as_written(std::vector<ZkResult>& nodes) {
  std::ranges::stable_sort(nodes, {}, [](const ZkResult& node) { return node.stat.mzxid; });
}

Task<> no_steps() { co_return; }

}  // namespace

ConfigChanges::ConfigChanges(BrokerId broker, ZkPort& zk, Executor& executor, Apply apply)
    : broker_(broker),
      zk_(zk),
      executor_(executor),
      apply_(std::move(apply)),
      notifications_(zk, executor, zkpath::kConfigChangePrefix, [this] { while_following(&ConfigChanges::catch_up); }),
      queue_(executor) {
  zk_.add_listener(this);
}

ConfigChanges::~ConfigChanges() {
  executor_.cancel(retry_);
  zk_.remove_listener(this);
}

void ConfigChanges::load_all(Loaded done) {
  queue_.add([this, d = std::move(done)]() mutable { return load(std::move(d)); });
}

Task<> ConfigChanges::load(Loaded done) {
  const auto nodes = co_await read_all();
  if (!nodes) {
    done(failure(read_failure(nodes.error())));
    co_return;
  }

  // A broker configuration has no safe fallback: it can define listeners, keys and the default retention.
  for (const ZkResult& node : *nodes) {
    if (!entity_in(node).starts_with("brokers/")) continue;
    if (const auto config = stored_config(node); !config) {
      done(std::unexpected(config.error()));
      co_return;
    }
  }

  apply_changed(*nodes);
  done({});
}

void ConfigChanges::follow() {
  if (!std::exchange(following_, true)) while_following(&ConfigChanges::catch_up);
}

void ConfigChanges::on_session_expired() {
  following_ = false;
  for (auto& [sequence, done] : std::exchange(waiting_, {})) done();
}

void ConfigChanges::on_watch(ZkWatch what, const std::string& path) {
  if (what == ZkWatch::kChildrenChanged && path == notifications_.path())
    while_following(&ConfigChanges::read_notifications);
}

void ConfigChanges::while_following(Task<> (ConfigChanges::*step)()) {
  queue_.add([this, step] { return following_ ? (this->*step)() : no_steps(); });
}

// Set the watch on the notifications before the full read, so that no change is missed in between.
Task<> ConfigChanges::catch_up() {
  std::vector<std::string> notifications = co_await notifications_.read();
  const auto nodes = co_await read_all();
  if (nodes) {
    apply_changed(*nodes);
    on_notifications_applied();
  } else {
    // The full read has failed, and is retried later. Until then, apply at least the changes that were announced.
    notifications_.on_read_failure(nodes.error());
    if (!session_ended(nodes.error()))
      co_await apply_notifications(std::move(notifications));  // read() will not return them again
  }
}

Task<> ConfigChanges::read_notifications() {
  std::vector<std::string> notifications = co_await notifications_.read();
  co_await apply_notifications(std::move(notifications));
}

Task<> ConfigChanges::apply_notifications(std::vector<std::string> notifications) {
  Entities entities;
  for (const std::string& notification : notifications) {
    const auto entity = zkdata::decode_config_change(notification);
    if (!entity || !entity->contains('/')) {
      log_.error("Cannot parse a change notification under {}: {}", notifications_.path(), notification);
    } else if (entities.insert(*entity).second) {
      log_.info("Processing override for entityPath: {}", *entity);
    }
  }
  const bool reloaded = co_await reload(std::move(entities));
  if (reloaded) on_notifications_applied();
}

Task<> ConfigChanges::read_unreadable() { co_await reload(unreadable_); }

Future<ConfigChanges::Nodes> ConfigChanges::read(const Entities& entities) {
  std::vector<ZkRequest> reads;
  for (const std::string& entity : entities) reads.push_back(ZkRequest::get("/config/" + entity));
  return zk_send(zk_, std::move(reads));
}

Task<std::expected<ConfigChanges::Nodes, ZkResult>> ConfigChanges::read_all() {
  Future<ConfigEntities> listing;
  list_config_entities(zk_, {"topics", "users", "clients", "ips"}, listing.callback());
  const ConfigEntities listed = co_await listing;
  if (!listed) co_return std::unexpected(listed.error());

  Entities entities = unreadable_;
  entities.insert(listed->begin(), listed->end());
  entities.insert(std::string("brokers/") + zkpath::kDefaultEntity);
  entities.insert("brokers/" + std::to_string(broker_));
  // Include known entities that are no longer listed, so that a deleted user loses access. The logs of a deleted topic
  // keep their configuration.
  for (const auto& [entity, zxid] : known_) {
    if (!entity.starts_with("topics/")) entities.insert(entity);
  }

  Nodes nodes = co_await read(entities);
  if (const auto lost = std::ranges::find_if(nodes, session_ended); lost != nodes.end()) {
    co_return std::unexpected(*lost);
  }
  sort_as_written(nodes);
  co_return nodes;
}

Task<bool> ConfigChanges::reload_topics(const std::set<std::string>& topics) {
  Entities entities;
  for (const std::string& topic : topics) entities.insert("topics/" + topic);
  return reload(std::move(entities));
}

void ConfigChanges::topic_deleted(const std::string& topic) {
  known_.erase("topics/" + topic);
  if (observer_.on_topic_deleted) observer_.on_topic_deleted(topic);
}

Task<bool> ConfigChanges::reload(Entities entities) {
  Nodes nodes = co_await read(entities);
  if (std::ranges::any_of(nodes, session_ended)) co_return false;
  sort_as_written(nodes);
  for (const ZkResult& node : nodes) apply_node(node);
  co_return true;
}

void ConfigChanges::apply_changed(const Nodes& nodes) {
  for (const ZkResult& node : nodes) {
    const std::string entity = entity_in(node);
    const auto known = known_.find(entity);
    const bool same =
        known == known_.end() ? node.code == ZkCode::kNoNode : node.ok() && node.stat.mzxid == known->second;
    if (!same || unreadable_.contains(entity)) apply_node(node);
  }
}

void ConfigChanges::apply_node(const ZkResult& node) {
  const std::string entity = entity_in(node);
  const auto config = stored_config(node);
  if (!config) return on_unreadable(entity, config.error().text());
  if (unreadable_.erase(entity) > 0) log_.info("The configuration of {} can be read again", entity);
  if (node.ok()) {
    known_[entity] = node.stat.mzxid;
  } else {
    known_.erase(entity);
  }
  const bool applies_to_logs = entity.starts_with("topics/") || entity == "brokers/" + std::to_string(broker_) ||
                               entity == std::string("brokers/") + zkpath::kDefaultEntity;
  if (applies_to_logs && observer_.on_read) observer_.on_read(entity, node.ok() ? node.stat : ZkStat{}, *config);
  apply(entity, *config);
}

void ConfigChanges::on_unreadable(const std::string& entity, const std::string& reason) {
  const bool known = known_.contains(entity);
  const bool keep = !known && entity.starts_with("topics/");
  if (keep) apply(entity, keeping_all_records());
  if (unreadable_.insert(entity).second) {
    const char* fallback = known ? "keeping the previous one" : keep ? "retaining all records" : "using the defaults";
    log_.error("The configuration of {} cannot be read; {} until it is readable. {}", entity, fallback, reason);
  }
  if (retry_ != 0) return;
  retry_ = executor_.after(kReadRetryDelay, [this] {
    retry_ = 0;
    while_following(&ConfigChanges::read_unreadable);
  });
}

void ConfigChanges::apply(const std::string& entity, const ConfigMap& config) {
  const size_t slash = entity.find('/');
  apply_(entity.substr(0, slash), entity.substr(slash + 1), config);
}

void ConfigChanges::when_applied(int64_t sequence, std::move_only_function<void()> done) {
  if (!following_ || sequence <= applied_) {
    done();
    return;
  }
  waiting_.emplace(sequence, std::move(done));
}

void ConfigChanges::on_notifications_applied() {
  applied_ = notifications_.last();
  while (!waiting_.empty() && waiting_.begin()->first <= applied_) {
    auto done = std::move(waiting_.extract(waiting_.begin()).mapped());
    done();
  }
}

}  // namespace kz::broker
