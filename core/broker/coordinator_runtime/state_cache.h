// A coordinator's in-memory state (groups or transactions) by key, with one lock per entry. An entry never outlives its
// coordinator epoch, even if its creation races with the resignation. Thread-safe.
#pragma once
#include <array>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/guarded.h"
#include "core/broker/coordinator_runtime/coordinator_log.h"

namespace kz::broker {

template <class T>
class CoordinatorStateCache {
 public:
  struct Entry : Guarded<T> {
    template <class... A>
    explicit Entry(CoordinatorEpochPtr owner, A&&... args)
        : Guarded<T>(std::forward<A>(args)...), coordinator_epoch(std::move(owner)) {}
    const CoordinatorEpochPtr coordinator_epoch;
  };
  using Ptr = std::shared_ptr<Entry>;

  Ptr find(const std::string& key) const {
    return shard(key).with([&](const Map& all) -> Ptr {
      const auto it = all.find(key);
      return it == all.end() ? nullptr : it->second;
    });
  }
  // Like find(key), but a miss is kNotCoordinator if the coordinator has resigned, because the key may have been
  // unloaded.
  KafkaResult<Ptr> find(const std::string& key, const CoordinatorEpochPtr& coordinator_epoch) const {
    Ptr entry = find(key);
    if (!entry && coordinator_epoch->resigned) return std::unexpected(kafka::ErrorCode::kNotCoordinator);
    return entry;
  }
  // Returns the entry, creating it with make() if necessary. Returns null if the coordinator has resigned.
  template <class Make>
  Ptr find_or_create(const std::string& key, const CoordinatorEpochPtr& coordinator_epoch, Make make) {
    return shard(key).with([&](Map& all) -> Ptr {
      // Resignation sets the flag before it calls take(), so a new entry is either rejected here or removed there.
      if (coordinator_epoch->resigned) return nullptr;
      Ptr& entry = all[key];
      if (!entry) entry = std::make_shared<Entry>(coordinator_epoch, make());
      return entry;
    });
  }
  // Stores `entry` and returns the previous entry for the key, if any.
  Ptr replace(const std::string& key, Ptr entry) {
    return shard(key).with([&](Map& all) { return std::exchange(all[key], std::move(entry)); });
  }
  void erase(const std::string& key, const Ptr& entry) {
    shard(key).with([&](Map& all) {
      if (const auto it = all.find(key); it != all.end() && it->second == entry) all.erase(it);
    });
  }
  // Removes and returns all entries of a coordinator epoch that has ended.
  std::vector<Ptr> take(const CoordinatorEpochPtr& coordinator_epoch) {
    KZ_ASSERT_MSG(coordinator_epoch->resigned, "find_or_create() could still add entries");
    std::vector<Ptr> out;
    for (auto& one : shards_) {
      one.with([&](Map& all) {
        for (auto it = all.begin(); it != all.end();) {
          if (it->second->coordinator_epoch != coordinator_epoch) {
            ++it;
            continue;
          }
          out.push_back(std::move(it->second));
          it = all.erase(it);
        }
      });
    }
    return out;
  }
  std::vector<Ptr> all() const {
    std::vector<Ptr> out;
    for (const auto& one : shards_) {
      one.with([&](const Map& all) {
        for (const auto& [key, entry] : all) out.push_back(entry);
      });
    }
    return out;
  }
  size_t size() const {
    size_t out = 0;
    for (const auto& one : shards_) out += one.with([](const Map& all) { return all.size(); });
    return out;
  }

 private:
  using Map = std::unordered_map<std::string, Ptr>;
  static constexpr size_t kShards = 16;
  const Guarded<Map>& shard(const std::string& key) const { return shards_[std::hash<std::string>{}(key) % kShards]; }
  Guarded<Map>& shard(const std::string& key) { return shards_[std::hash<std::string>{}(key) % kShards]; }
  std::array<Guarded<Map>, kShards> shards_;
};

}  // namespace kz::broker
