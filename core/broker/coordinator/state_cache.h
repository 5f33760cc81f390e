// States<T>: what a coordinator holds in memory, by key, each under a guard of its own. Source of the need: a state
// must not outlive the tenure that it belongs to, however late it was made. Thread-safe.
#pragma once
#include <array>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/guarded.h"
#include "core/broker/coordinator/coordinator_log.h"

namespace kz::broker {

template <class T>
class CoordinatorStateCache {
 public:
  struct Held : Guarded<T> {
    template <class... A>
    explicit Held(TenurePtr during, A&&... args) : Guarded<T>(std::forward<A>(args)...), tenure(std::move(during)) {}
    const TenurePtr tenure;
  };
  using Ptr = std::shared_ptr<Held>;

  Ptr find(const std::string& key) const {
    return shard(key).with([&](const Map& all) -> Ptr {
      const auto it = all.find(key);
      return it == all.end() ? nullptr : it->second;
    });
  }
  // The same for who is asked in a tenure. kNotCoordinator: it has ended, and taken its states away; there may be one.
  KafkaResult<Ptr> find(const std::string& key, const TenurePtr& tenure) const {
    Ptr held = find(key);
    if (!held && tenure->over) return std::unexpected(kafka::ErrorCode::kNotCoordinator);
    return held;
  }
  // The state, made of make() if there is none. Null: the tenure is over.
  template <class Make>
  Ptr find_or_create(const std::string& key, const TenurePtr& tenure, Make make) {
    return shard(key).with([&](Map& all) -> Ptr {
      // Whoever ends the tenure takes its states away afterwards: this one is among them, or is not made.
      if (tenure->over) return nullptr;
      Ptr& held = all[key];
      if (!held) held = std::make_shared<Held>(tenure, make());
      return held;
    });
  }
  // Takes the place of whatever has the key; that comes back.
  Ptr replace(const std::string& key, Ptr held) {
    return shard(key).with([&](Map& all) { return std::exchange(all[key], std::move(held)); });
  }
  void erase(const std::string& key, const Ptr& held) {
    shard(key).with([&](Map& all) {
      if (const auto it = all.find(key); it != all.end() && it->second == held) all.erase(it);
    });
  }
  // Takes out all of a tenure that is over.
  std::vector<Ptr> take(const TenurePtr& tenure) {
    std::vector<Ptr> out;
    for (auto& one : shards_) {
      one.with([&](Map& all) {
        for (auto it = all.begin(); it != all.end();) {
          if (it->second->tenure != tenure) {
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
        for (const auto& [key, held] : all) out.push_back(held);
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
