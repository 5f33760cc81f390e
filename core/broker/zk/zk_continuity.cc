#include "core/broker/zk/zk_continuity.h"

#include <fmt/format.h>

#include <array>
#include <memory>
#include <utility>

#include "core/base/log.h"
#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"

namespace kz::broker {
namespace {

using zk::KeeperCode;

constexpr std::array<std::string_view, 9> kCountedZnodes = {
    zkpath::kBrokerIds,          zkpath::kControllerEpoch, zkpath::kTopics,
    zkpath::kDeleteTopics,       zkpath::kConfigChanges,   zkpath::kAclChanges,
    zkpath::kPrefixedAclChanges, zkpath::kTokenChanges,    zkpath::kProducerIdBlock};

constexpr const char* kContinuityRemedy =
    "put back ZooKeeper's latest dataDir, and the brokers rejoin automatically. If only an older backup is left, "
    "stop all brokers, restore it and only then start them; see `Restore only ZooKeeper` in the documentation. Until "
    "then they keep serving their partitions, but topics cannot be created "
    "or changed";

// Grows with each write of the znode and each new child. Deleting a child raises cversion and lowers num_children, so
// the sessions that expire in a restored copy do not count. The sum wraps around, as its terms do.
uint32_t change_count(const auto& stat) {
  return static_cast<uint32_t>(stat.version) + static_cast<uint32_t>(stat.cversion) +
         static_cast<uint32_t>(stat.num_children);
}

}  // namespace

Failure wrong_cluster_in_zookeeper(std::string_view found, std::string_view own) {
  return {.message =
              found.empty()
                  ? "ZooKeeper no longer has any data for this Kafka cluster"
                  : fmt::format("ZooKeeper now contains Kafka cluster {}, but this broker belongs to {}", found, own),
          .cause = "it has lost its data, or a different server is running at its address",
          .remedy = kContinuityRemedy};
}

Failure session_not_granted(std::string_view server) {
  return {.message = fmt::format("ZooKeeper at {} keeps closing this broker's connections", server),
          .cause = "it has no quorum, or it has lost data and logs `Refusing session request`",
          .remedy = fmt::format("if it has lost data, {}", kContinuityRemedy)};
}

bool ZkContinuity::Count::is_older_than(const Count& seen) const {
  if (czxid == seen.czxid) return static_cast<int32_t>(changes - seen.changes) < 0;
  return czxid != 0 && czxid < seen.czxid;
}

void ZkContinuity::read(Watches watches, std::move_only_function<void(Reading)> done) {
  const auto found = std::make_shared<Reading>();
  const auto is_known = [found](KeeperCode code) {
    found->complete &= code == KeeperCode::kOk || code == KeeperCode::kNoNode || code == KeeperCode::kNoAuth;
    return code == KeeperCode::kOk || code == KeeperCode::kNoNode;
  };

  for (const std::string_view path : kCountedZnodes) {
    // Nothing else tells a broker that another one has claimed producer ids.
    const bool watch = watches == Watches::kSet && path == zkpath::kProducerIdBlock;
    client_.exists(std::string(path), client::ZkClient::Watch::by_default(watch),
                   [found, is_known, path](KeeperCode code, const zk::Stat& stat) {
                     if (is_known(code)) found->counts[path] = {stat.czxid, change_count(stat)};
                   });
  }

  // Responses arrive in order, so this one is the last.
  client_.get(zkpath::kClusterId, {},
              [found, is_known, d = std::move(done)](KeeperCode code, const std::optional<std::string>& data,
                                                     const zk::Stat& stat) mutable {
                if (is_known(code)) {
                  found->cluster_id = zkdata::decode_cluster_id(data.value_or("")).value_or("");
                  found->counts[zkpath::kClusterId] = {stat.czxid, change_count(stat)};
                }
                d(std::move(*found));
              });
}

void ZkContinuity::refresh() {
  ++refreshes_in_flight_;
  refreshed_at_ = client_.last_zxid();
  read(Watches::kSet, [this](const Reading& found) {
    --refreshes_in_flight_;
    if (!found.complete) return;
    if (cluster_id_.empty()) cluster_id_ = found.cluster_id.value_or("");

    // If an operator has deleted the whole cluster, its last counts stay.
    if (!has_own_cluster(found)) return;
    if (auto checked = check_counts(found); !checked) return on_rollback_(std::move(checked.error()));
    for (const auto& [path, count] : found.counts) {
      if (count.czxid != 0) counts_[path] = count;
    }

    const bool lacked_id = std::exchange(lacks_cluster_id_, found.cluster_id.value_or(cluster_id_) != cluster_id_);
    if (lacks_cluster_id_ && !lacked_id) {
      log::Logger("kafka.zookeeper.ZooKeeperClient")
          .warn(
              "The znode /cluster/id is missing. This broker keeps working, but cannot restart until you run "
              "`create /cluster/id {}` in `kz zk-cli`, under the chroot of zookeeper.connect",
              zkdata::encode_cluster_id(cluster_id_));
    }
  });
}

void ZkContinuity::on_response(const ZkResult& result) {
  // The connection may be lost before the refresh has ended, and the broker already acts on this response.
  if (const auto seen = counts_.find(result.path); seen != counts_.end() && result.ok()) {
    const Count count{result.stat.czxid, change_count(result.stat)};
    if (seen->second.is_older_than(count)) seen->second = count;
  }

  // A refresh that is in flight was sent after the request that has just completed, so it covers that response.
  if (refreshes_in_flight_ == 0 && client_.connected() && client_.last_zxid() != refreshed_at_) refresh();
}

void ZkContinuity::on_watch(std::string_view path) {
  if (path == zkpath::kProducerIdBlock) refresh();
}

void ZkContinuity::check(std::move_only_function<void(Fallible<void>)> done) {
  if (cluster_id_.empty()) return done({});

  // A follower that lags does not have older data. It responds to the reads after it has caught up with the leader.
  client_.sync("/", [](KeeperCode) {});
  read(Watches::kNone, [this, d = std::move(done)](const Reading& found) mutable {
    if (!client_.checking_server()) return;
    const Fallible<void> same_cluster = check_cluster(found);
    d(same_cluster ? check_counts(found) : same_cluster);
  });
}

bool ZkContinuity::is_same_znode(const Reading& found, std::string_view path) const {
  const auto now = found.counts.find(path), seen = counts_.find(path);
  return now != found.counts.end() && seen != counts_.end() && now->second.czxid == seen->second.czxid;
}

bool ZkContinuity::has_own_cluster(const Reading& found) const {
  const std::string id = found.cluster_id.value_or(cluster_id_);
  return id == cluster_id_ || (id.empty() && is_same_znode(found, zkpath::kBrokerIds));
}

Fallible<void> ZkContinuity::check_cluster(const Reading& found) const {
  if (!found.complete) return failure("ZooKeeper rejects the reads that identify the cluster; its log has the reason");
  if (!has_own_cluster(found)) return std::unexpected(wrong_cluster_in_zookeeper(*found.cluster_id, cluster_id_));

  // A cluster that was built again under its old id has only new znodes, of which none counts as older. One new znode
  // is only an operator's repair.
  const auto is_new = [&](std::string_view path) {
    return found.counts.contains(path) && counts_.contains(path) && !is_same_znode(found, path);
  };
  if (is_new(zkpath::kClusterId) && is_new(zkpath::kBrokerIds))
    return std::unexpected(wrong_cluster_in_zookeeper({}, cluster_id_));
  return {};
}

Fallible<void> ZkContinuity::check_counts(const Reading& found) const {
  for (const auto& [path, count] : found.counts) {
    const auto seen = counts_.find(path);
    if (seen == counts_.end() || !count.is_older_than(seen->second)) continue;
    return failure(fmt::format("ZooKeeper has older data than this broker has seen: changes of {} are missing", path),
                   kContinuityRemedy);
  }
  return {};
}

}  // namespace kz::broker
