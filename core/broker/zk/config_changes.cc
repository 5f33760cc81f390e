#include "core/broker/zk/config_changes.h"

#include <algorithm>
#include <utility>

#include "core/broker/zk/paths.h"
#include "core/broker/zk/zk_reads.h"

namespace kz::broker {
namespace {

std::string entity_in(const ZkResult& node) { return node.path.substr(std::string_view("/config/").size()); }

ConfigMap keeping_all_records() {
  return {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};
}

// Who exempts a topic and then shortens the retention of all must not have the second applied first.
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
      notes_(zk, executor, zkpath::kConfigChangePrefix, [this] { while_following(&ConfigChanges::catch_up); }),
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
    done(std::unexpected(read_failure(nodes.error())));
    co_return;
  }
  // Nothing can stand in for a broker's: it may have listeners, keys, and the retention of every topic.
  for (const ZkResult& node : *nodes) {
    if (!entity_in(node).starts_with("brokers/")) continue;
    if (const auto config = stored_config(node); !config) {
      done(std::unexpected(config.error()));
      co_return;
    }
  }
  take_changed(*nodes);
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
  if (what == ZkWatch::kChildrenChanged && path == notes_.path()) while_following(&ConfigChanges::read_noted);
}

void ConfigChanges::while_following(Task<> (ConfigChanges::*step)()) {
  queue_.add([this, step] { return following_ ? (this->*step)() : no_steps(); });
}

// Notes are watched before all is read, so that no change falls in between.
Task<> ConfigChanges::catch_up() {
  std::vector<std::string> notes = co_await notes_.read();
  const auto nodes = co_await read_all();
  if (nodes) {
    take_changed(*nodes);
    notes_applied();
  } else {
    notes_.missed(nodes.error());
    if (!session_ended(nodes.error())) co_await apply_notes(std::move(notes));  // they are not read twice
  }
}

Task<> ConfigChanges::read_noted() {
  std::vector<std::string> notes = co_await notes_.read();
  co_await apply_notes(std::move(notes));
}

Task<> ConfigChanges::apply_notes(std::vector<std::string> notes) {
  Entities entities;
  for (const std::string& note : notes) {
    const auto entity = decode_config_change(note);
    if (!entity || !entity->contains('/')) {
      log_.error("A note under {} cannot be read: {}", notes_.path(), note);
    } else if (entities.insert(*entity).second) {
      log_.info("Processing override for entityPath: {}", *entity);
    }
  }
  const bool answered = co_await reload(std::move(entities));
  if (answered) notes_applied();
}

Task<> ConfigChanges::read_unreadable() { co_await reload(unreadable_); }

Future<ConfigChanges::Nodes> ConfigChanges::read(const Entities& entities) {
  std::vector<ZkRequest> reads;
  for (const std::string& entity : entities) reads.push_back(ZkRequest::get("/config/" + entity));
  return zk_ask(zk_, std::move(reads));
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
  // A user that went while nobody looked is let in no more; logs of a topic that went stay as they are kept.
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

Task<bool> ConfigChanges::reload(Entities entities) {
  Nodes nodes = co_await read(entities);
  if (std::ranges::any_of(nodes, session_ended)) co_return false;
  sort_as_written(nodes);
  for (const ZkResult& node : nodes) take(node);
  co_return true;
}

void ConfigChanges::take_changed(const Nodes& nodes) {
  for (const ZkResult& node : nodes) {
    const std::string entity = entity_in(node);
    const auto known = known_.find(entity);
    const bool same =
        known == known_.end() ? node.code == ZkCode::kNoNode : node.ok() && node.stat.mzxid == known->second;
    if (!same || unreadable_.contains(entity)) take(node);
  }
}

void ConfigChanges::take(const ZkResult& node) {
  const std::string entity = entity_in(node);
  const auto config = stored_config(node);
  if (!config) return hold(entity, config.error());
  if (unreadable_.erase(entity) > 0) log_.info("The configuration of {} can be read again", entity);
  if (node.ok()) {
    known_[entity] = node.stat.mzxid;
  } else {
    known_.erase(entity);
  }
  apply(entity, *config);
}

void ConfigChanges::hold(const std::string& entity, const std::string& why) {
  const bool known = known_.contains(entity);
  const bool keep = !known && entity.starts_with("topics/");
  if (keep) apply(entity, keeping_all_records());
  if (unreadable_.insert(entity).second) {
    const char* meanwhile = known ? "what was known holds" : keep ? "all its records are kept" : "it has none";
    log_.error("The configuration of {} cannot be read, and until it can {}. {}", entity, meanwhile, why);
  }
  if (retry_ != 0) return;
  retry_ = executor_.after(kReadAgainAfter, [this] {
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

void ConfigChanges::notes_applied() {
  applied_ = notes_.last();
  while (!waiting_.empty() && waiting_.begin()->first <= applied_) {
    auto done = std::move(waiting_.extract(waiting_.begin()).mapped());
    done();
  }
}

}  // namespace kz::broker
