#include "core/client/stall.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "core/base/error_text.h"
#include "core/text/duration.h"
#include "core/text/join.h"

namespace kz::client {
namespace {

using kafka::ErrorCode;
using Stage = ConnectionLoss::Stage;

void set_cause(Stall& out, std::string cause, std::string remedy, bool hopeless = false) {
  out.cause = std::move(cause);
  out.remedy = std::move(remedy);
  out.hopeless = hopeless;
}

// A complete ISR in the metadata proves nothing, because a follower may have returned since the rejection. Waiting is
// hopeless only if there is no follower.
void explain_too_few_replicas(const TopicPartition& tp, const PartitionInfo* p, Stall& out) {
  if (p == nullptr || p->replicas.size() != 1) {
    return set_cause(
        out, fmt::format("{} has fewer in-sync replicas than min.insync.replicas", tp.text()),
        out.suggest({"kz", "status"}) + " shows which replicas are missing, or that the topic has too few");
  }
  set_cause(out,
            fmt::format("{} has one replica, and its leader rejects writes for too few in-sync replicas", tp.text()),
            "if min.insync.replicas is above 1, lower it with " +
                out.suggest({"kz", "configs", "set", tp.topic, "min.insync.replicas=1"}),
            true);
}

}  // namespace

std::string Stall::failure_text() const {
  return fmt::format("gave up after {} waiting for {}: {}", format_duration_ms((waited + ms(500)) / ms(1)), goal,
                     cause);
}

std::string Stall::suggest(CommandWords command) const {
  command.insert(command.end(), target.begin(), target.end());
  return quoted_command(command);
}

void explain_connections(std::span<const ConnectionState> states, BrokerId broker, Stall& out) {
  // A server that accepts the connection is the most informative one.
  const ConnectionState& shown = *std::ranges::max_element(states, {}, &ConnectionState::stage);
  const Error& why = *shown.failure;
  std::set<std::string> addresses;
  for (const ConnectionState& state : states) {
    if (state.stage == shown.stage && state.failure->code == why.code) addresses.insert(state.address.text());
  }
  std::string at = join(addresses, ", ");
  if (broker >= 0) at = fmt::format("{} (advertised by broker {})", at, broker);

  const std::string correct = broker >= 0 ? "correct the broker's advertised.listeners" : "correct the address";
  const std::string tests_address = quoted_command({"kz", "doctor", shown.address.text()}) + " tests that address";
  const bool never_worked = std::ranges::none_of(states, &ConnectionState::responded);

  if (shown.resolving) {
    set_cause(out, fmt::format("the name in {} has not resolved yet", at), kSlowLookupRemedy);
  } else if (why.code == Errc::kResolve) {
    set_cause(out, fmt::format("the name in {} does not resolve on this machine", at),
              "add it to DNS or /etc/hosts, or " + correct, never_worked);
  } else if (why.code == Errc::kRefused) {
    set_cause(out, "nothing is listening at " + at, "if the broker is running, `ss -ltn` on its host shows its address",
              never_worked);
  } else if (why.code == Errc::kPermission) {
    set_cause(out, fmt::format("the connection to {} failed: {}", at, why.what),
              "check the ssl.* and sasl.* settings of this client", never_worked);
  } else if (why.what == kClosedInTlsHandshake) {
    set_cause(out, fmt::format("the connection to {} failed: {}", at, why.what),
              "if that listener does not use TLS, correct security.protocol; otherwise see the broker's log",
              never_worked);
  } else if (shown.stage == Stage::kConnecting && why.code != Errc::kDisconnected) {
    set_cause(out,
              fmt::format("cannot connect to {}: {}", at, why.code == Errc::kTimeout ? "no response" : error_text(why)),
              tests_address, never_worked);
  } else if (why.code == Errc::kTimeout) {
    set_cause(out, at + " does not respond", "see the broker's log");
  } else if (!never_worked) {
    set_cause(out, at + " closed the connection", "check the broker's log");
  } else if (shown.stage == Stage::kReady) {
    // A SASL listener responds to ApiVersions without authentication.
    set_cause(out, at + " closed the connection at the first request",
              "the broker's log has the reason; a SASL listener needs security.protocol=SASL_PLAINTEXT or SASL_SSL, "
              "and sasl.jaas.config",
              true);
  } else {
    set_cause(out, at + " accepts connections, but does not respond like a Kafka broker", tests_address, true);
  }
}

void explain_no_leader(const TopicPartition& tp, const PartitionInfo* partition, Stall& out) {
  if (partition == nullptr || partition->can_have_leader()) {
    return set_cause(out, tp.text() + " has no leader yet",
                     "if no election ends this, " + out.suggest({"kz", "status"}) + " shows why");
  }
  const BrokerIds& awaited = partition->isr.empty() ? partition->replicas : partition->isr;
  set_cause(out, tp.text() + " is offline",
            "it needs the replica on broker " + join(awaited, " or ") + "; " + out.suggest({"kz", "status"}) +
                " shows the alternatives",
            true);
}

void explain_error(const Wait& wait, const Cluster& cluster, const std::string& peer, Stall& out) {
  const TopicPartition tp = wait.partition.value_or(TopicPartition{"", -1});
  const std::string who = peer.empty() ? "the broker" : peer;
  switch (wait.error) {
    case ErrorCode::kLeaderNotAvailable:
      if (tp.partition < 0) break;
      return explain_no_leader(tp, cluster.find(tp), out);
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kNotEnoughReplicasAfterAppend:
      return explain_too_few_replicas(tp, cluster.find(tp), out);
    case ErrorCode::kOffsetNotAvailable:
      return set_cause(out, fmt::format("the new leader of {} has not committed its log yet", tp.text()),
                       "that takes a fetch by each in-sync replica, and at least min.insync.replicas of them; " +
                           out.suggest({"kz", "status"}) + " shows the replicas");
    case ErrorCode::kKafkaStorageError:
      return set_cause(out, fmt::format("{} reports a storage error", who),
                       out.suggest({"kz", "status"}) + " shows whether a disk is full or has failed", true);
    case ErrorCode::kUnknownTopicOrPartition:
      if (tp.topic.empty() || tp.partition >= 0) break;
      return set_cause(out, fmt::format("topic {} does not exist", tp.topic),
                       out.suggest({"kz", "topics", "create", tp.topic}) + " creates it", true);
    case ErrorCode::kBrokerNotAvailable:
      if (wait.node < 0) break;
      return set_cause(out, fmt::format("broker {} is not registered", wait.node),
                       "start it, or choose a registered one: " + join(std::views::keys(cluster.nodes), ", "), true);
    case ErrorCode::kNotController:
      return set_cause(out, "the cluster has no active controller",
                       out.suggest({"kz", "status"}) + " shows whether ZooKeeper has a quorum");
    case ErrorCode::kCoordinatorNotAvailable:
      return set_cause(
          out, "no coordinator is available",
          out.suggest({"kz", "doctor"}) + " checks its internal topic, and the replication factor for creating it");
    case ErrorCode::kRebalanceInProgress:
      return set_cause(
          out, "the group is rebalancing",
          "a member that was killed or hangs delays this until its session or max.poll.interval.ms expires");
    case ErrorCode::kThrottlingQuotaExceeded:
      return set_cause(out, who + " throttles this client",
                       out.suggest({"kz", "doctor"}) + " lists the quotas that are too low");
    default:
      break;
  }
  set_cause(out, fmt::format("{} responds with {}", who, kafka::error_name(wait.error)),
            "if this lasts, " + out.suggest({"kz", "status"}) + " shows why");
}

}  // namespace kz::client
