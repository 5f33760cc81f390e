#include "core/broker/zk/registration.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/broker/zk/zk_continuity.h"
#include "core/broker/zk/zk_reads.h"
#include "core/kafka/znode/paths.h"
#include "core/text/join.h"

namespace kz::broker {
namespace {

std::unexpected<Failure> zk_error(const char* doing, ZkCode code) {
  return failure(fmt::format("ZooKeeper returned {} while {}", zk_code_name(code), doing));
}

// Returns the error message for a broker id that is already registered.
std::string id_taken_message(const zkdata::BrokerNode& own, const zkdata::BrokerNode* existing, SessionId owner) {
  const std::string addresses = existing ? join(existing->endpoints, ",", zkdata::endpoint_url) : "";
  if (existing && existing->endpoints == own.endpoints) {
    return fmt::format(
        "Broker id {} is still held by ZooKeeper session 0x{:x} of another process at this broker's own address {}: "
        "stop that process, or give this one another broker.id and port. If it has ended and ZooKeeper was just "
        "restarted, start this broker again",
        own.id, static_cast<uint64_t>(owner), addresses);
  }
  return fmt::format(
      "Broker id {} is taken by the broker at {}: give this one another broker.id in its server.properties (and its "
      "own log.dirs), or stop the other",
      own.id, addresses.empty() ? "an unknown address" : addresses);
}

// Returns the addresses that both brokers advertise, separated by commas.
std::string common_addresses(const zkdata::BrokerNode& own, const zkdata::BrokerNode& other) {
  std::string out;
  for (const Endpoint& e : own.endpoints) {
    const auto same = [&](const Endpoint& existing) { return existing.host == e.host && existing.port == e.port; };
    if (std::ranges::any_of(other.endpoints, same)) append_separated(out, ",", fmt::format("{}:{}", e.host, e.port));
  }
  return out;
}

}  // namespace

Fallible<void> check_distinct_endpoints(const zkdata::BrokerNode& own, const zkdata::BrokerNode& other) {
  const std::string common = common_addresses(own, other);
  if (common.empty()) return {};
  return failure(fmt::format(
      "Configured end points {0} in advertised listeners are already registered by broker {1}: give each broker a "
      "unique, reachable address in advertised.listeners. If broker {1} has been removed, start this broker again "
      "after that broker's session has expired",
      common, other.id));
}

void Registration::ensure_paths(std::move_only_function<void(Fallible<void>)> done) {
  // Check first. That costs one round trip, whereas each create of an existing znode costs a synced transaction.
  std::vector<ZkRequest> checks;
  std::vector<std::string> paths;
  std::set<std::string> seen;
  for (const std::string& path : zkpath::persistent()) {
    for (size_t slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1)) {
      if (seen.insert(path.substr(0, slash)).second) paths.push_back(path.substr(0, slash));
    }
    paths.push_back(path);
  }
  for (const std::string& path : paths) checks.push_back(ZkRequest::exists(path));

  // Create the missing ones, parents first. Another broker may be doing the same, so NODEEXISTS is no error.
  // NOAUTH from a check means that the znode exists. Other failed checks are skipped too, and are not reported.
  zk_all(zk_, std::move(checks),
         lifetime_.guard([this, paths, d = std::move(done)](std::vector<ZkResult> found) mutable {
           std::vector<ZkRequest> creates;
           for (size_t i = 0; i < paths.size(); ++i) {
             if (found[i].code == ZkCode::kNoNode) creates.push_back(ZkRequest::create(paths[i]));
           }
           zk_all(zk_, std::move(creates), lifetime_.guard([e = std::move(d)](std::vector<ZkResult> created) mutable {
             for (const ZkResult& r : created) {
               if (!r.ok() && r.code != ZkCode::kNodeExists) {
                 e(zk_error("creating Kafka's top level znodes", r.code));
                 return;
               }
             }
             e({});
           }));
         }));
}

void Registration::find_cluster_id(std::move_only_function<void(Fallible<std::string>)> done) {
  zk_.get(zkpath::kClusterId, false, lifetime_.guard([d = std::move(done)](const ZkResult& r) mutable {
    if (r.code == ZkCode::kNoNode) return d(std::string());
    if (!r.ok()) return d(zk_error("reading /cluster/id", r.code));
    auto id = zkdata::decode_cluster_id(r.data);
    if (!id) return d(failure(fmt::format("Failed to parse the cluster id json {}", r.data)));
    d(std::move(*id));
  }));
}

void Registration::find_cluster_id_again(std::string own, std::move_only_function<void(Fallible<std::string>)> done) {
  find_cluster_id([this, id = std::move(own), d = std::move(done)](Fallible<std::string> found) mutable {
    if (!found || !found->empty()) return d(std::move(found));
    zk_.exists(zkpath::kBrokerIds, false, lifetime_.guard([this, id, e = std::move(d)](const ZkResult& r) mutable {
      if (!r.ok() && r.code != ZkCode::kNoNode) return e(zk_error("reading /brokers/ids", r.code));
      // A parent that is older than the last registration is the one that had it.
      e(r.ok() && r.stat.czxid < last_epoch_ ? id : std::string());
    }));
  });
}

void Registration::cluster_id(std::move_only_function<void(Fallible<std::string>)> done) {
  find_cluster_id([this, d = std::move(done)](Fallible<std::string> found) mutable {
    if (!found || !found->empty()) return d(std::move(found));

    // This is the cluster's first broker. If another one creates the id at the same time, read that id instead.
    const std::string id = kafka::Uuid::random(rng_).to_string();
    std::vector<ZkRequest> creates;
    creates.push_back(ZkRequest::create("/cluster"));
    creates.push_back(ZkRequest::create(zkpath::kClusterId, zkdata::encode_cluster_id(id)));
    zk_all(zk_, std::move(creates),
           lifetime_.guard([this, id, e = std::move(d)](std::vector<ZkResult> created) mutable {
             if (created[1].ok()) {
               log_.info(
                   "ZooKeeper contained no Kafka cluster; created cluster {}. If this broker should have joined an "
                   "existing cluster, check zookeeper.connect",
                   id);
               e(id);
             } else if (created[1].code == ZkCode::kNodeExists) {
               cluster_id(std::move(e));
             } else {
               e(zk_error("creating /cluster/id", created[1].code));
             }
           }));
  });
}

void Registration::generate_broker_id(int32_t reserved_max, std::move_only_function<void(Fallible<BrokerId>)> done) {
  zk_.set(zkpath::kBrokerSeqId, {}, -1, lifetime_.guard([reserved_max, d = std::move(done)](const ZkResult& r) mutable {
    if (r.ok()) {
      d(r.stat.version + reserved_max);
    } else {
      d(zk_error("generating a broker id", r.code));
    }
  }));
}

void Registration::register_broker(zkdata::BrokerNode node, int64_t wait_ms, Registered done, Prepare prepare) {
  auto attempt = std::make_shared<Attempt>();
  attempt->node = std::move(node);
  attempt->deadline = executor_.now().mono + ms(wait_ms);
  attempt->next_line = executor_.now().mono;
  attempt->done = std::move(done);
  attempt->prepare = std::move(prepare);

  // A marker znode keeps a broker that was removed from the cluster from returning with its old logs.
  const std::string marker = zkpath::retired_broker(attempt->node.id);
  zk_.get(marker, false, lifetime_.guard([this, attempt, marker](const ZkResult& retired) {
    if (retired.ok()) {
      return attempt->done(failure(fmt::format(
          "Broker {} was removed from the cluster while it was down: uninstall it. To use its id again, delete {}",
          attempt->node.id, marker)));
    }

    // After a session expiration, skip the address check: it passed at the first registration.
    if (last_session_ != 0) return try_register(attempt);
    check_address_conflicts(attempt);
  }));
}

void Registration::check_address_conflicts(std::shared_ptr<Attempt> attempt) {
  zk_.children(zkpath::kBrokerIds, false, lifetime_.guard([this, attempt](const ZkResult& ids) {
    if (read_failed(ids)) return attempt->done(failure(read_failure(ids)));
    std::vector<ZkRequest> reads;
    for (const std::string& id : ids.children) {
      if (id == std::to_string(attempt->node.id)) continue;
      reads.push_back(ZkRequest::get(std::string(zkpath::kBrokerIds) + "/" + id));
    }
    zk_all(zk_, std::move(reads), lifetime_.guard([this, attempt](const std::vector<ZkResult>& others) {
      for (const ZkResult& r : others) {
        if (read_failed(r)) log_.warn("Cannot check for an address conflict: {}", read_failure(r));
        const auto id = zkpath::broker_id_of(r.path);
        const auto other = r.ok() && id ? zkdata::decode_broker(*id, r.data) : fail(Errc::kNotFound);
        if (!other) continue;
        const auto distinct = check_distinct_endpoints(attempt->node, *other);
        if (!distinct) return attempt->done(std::unexpected(distinct.error()));
      }
      try_register(attempt);
    }));
  }));
}

void Registration::try_register(std::shared_ptr<Attempt> attempt) {
  // `prepare` must run while the id is free, so the znode is read first. Without it, simply try to create the znode.
  if (attempt->prepare) return inspect(std::move(attempt));
  create_node(std::move(attempt));
}

void Registration::create_node(std::shared_ptr<Attempt> attempt) {
  attempt->node.timestamp_ms = executor_.now().wall_ms;

  // A create returns no stat. The data is therefore set by a second op, whose stat has the czxid: the broker epoch.
  const std::string path = zkpath::broker(attempt->node.id);
  std::vector<ZkOp> ops;
  ops.push_back(ZkOp::create(path, {}, ZkMode::kEphemeral));
  ops.push_back(ZkOp::set(path, zkdata::encode_broker(attempt->node), 0));
  zk_.multi(std::move(ops), lifetime_.guard([this, attempt](const ZkResult& r) mutable {
    if (r.ok()) {
      last_session_ = zk_.session_id();
      id_taken_since_.reset();
      const int64_t epoch = r.results[1].stat.czxid;
      last_epoch_ = epoch;
      const std::string addresses = join(attempt->node.endpoints, ",", zkdata::endpoint_url);
      log_.info("Registered broker {} at path {} with addresses: {}, czxid (broker epoch): {}", attempt->node.id,
                zkpath::broker(attempt->node.id), addresses, epoch);
      attempt->done(epoch);
    } else if (r.code == ZkCode::kNodeExists) {
      inspect(std::move(attempt));
    } else if (r.code == ZkCode::kNoNode) {
      attempt->done(std::unexpected(wrong_cluster_in_zookeeper({}, {})));
    } else {
      attempt->done(zk_error("registering the broker", r.code));
    }
  }));
}

// Reads the registration of this broker id, and decides by its owner how the attempt goes on.
void Registration::inspect(std::shared_ptr<Attempt> attempt) {
  const std::string path = zkpath::broker(attempt->node.id);
  zk_.get(path, false, lifetime_.guard([this, attempt, path](const ZkResult& r) mutable {
    // The id is free. When a running broker registers again, `prepare` uses id_taken_since() to decide whether the
    // broker has been replaced, or must first be fenced by a controller (see ClusterMember::register_again).
    if (r.code == ZkCode::kNoNode) {
      if (!attempt->prepare) return create_node(std::move(attempt));
      attempt->prepare(lifetime_.guard([this, attempt](Fallible<void> prepared) {
        if (!prepared) return attempt->done(std::unexpected(std::move(prepared.error())));
        create_node(attempt);
      }));
      return;
    }

    if (!r.ok()) {
      attempt->done(zk_error("reading the broker's registration", r.code));
      return;
    }

    // The znode may be this process's own: from the current session, or from the previous one.
    const SessionId owner = r.stat.ephemeral_owner;
    if (owner == zk_.session_id()) {  // our own multi succeeded, but its response was lost
      last_session_ = owner;
      id_taken_since_.reset();
      attempt->done(r.stat.czxid);
      return;
    }
    if (last_session_ != 0 && owner == last_session_) {
      // ZOOKEEPER-2985: the server may keep the ephemeral znode of an expired session.
      log_.info("{} still belongs to this broker's expired session; re-creating it", path);
      zk_.remove(path, -1, lifetime_.guard([this, attempt, owner](const ZkResult& removed) mutable {
        const bool gone = removed.ok() || removed.code == ZkCode::kNoNode;
        if (gone) {
          try_register(std::move(attempt));
        } else if (executor_.now().mono < attempt->deadline) {
          wait(std::move(attempt), owner);
        } else {
          attempt->done(zk_error("deleting the registration of this broker's expired session", removed.code));
        }
      }));
      return;
    }

    // Another process has the id. If it has the same address, it is probably this broker before a crash, and its
    // session will expire. Any other owner is a broker with a duplicate id.
    if (!id_taken_since_) id_taken_since_ = executor_.now().mono;
    const auto existing = zkdata::decode_broker(attempt->node.id, r.data);
    const bool predecessor = existing && existing->endpoints == attempt->node.endpoints;
    if (predecessor && executor_.now().mono < attempt->deadline) {
      wait(std::move(attempt), owner);
      return;
    }
    const std::string line = id_taken_message(attempt->node, existing ? &*existing : nullptr, owner);
    if (last_session_ == 0) log_.error("{}", line);  // later attempts are repeated, and logged by the caller
    attempt->done(failure(line));
  }));
}

void Registration::wait(std::shared_ptr<Attempt> attempt, SessionId owner) {
  const TimePoint now = executor_.now().mono;
  if (now >= attempt->next_line) {
    const int64_t left = std::chrono::duration_cast<std::chrono::seconds>(attempt->deadline - now).count();
    log_.warn(
        "Broker {} is still registered by session 0x{:x} of a process that ended without closing it; waiting for "
        "its expiry, at most {} s",
        attempt->node.id, static_cast<uint64_t>(owner), left);
    attempt->next_line = now + ms(5000);
  }
  executor_.after(ms(100), lifetime_.guard([this, attempt]() mutable { try_register(std::move(attempt)); }));
}

}  // namespace kz::broker
