#include "core/broker/replica/isr_in_zookeeper.h"

#include <memory>
#include <utility>
#include <vector>

#include "core/broker/zk/zk_batch.h"
#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

struct ZkIsrUpdate {
  struct Change {
    TopicPartition tp;
    zkdata::PartitionStateNode state;
    size_t topic;  // indexes into the response
    size_t partition;
  };
  kafka::AlterPartitionRequest request;
  kafka::AlterPartitionResponse response;
  std::vector<Change> changes;
  // The partitions that the controller is told to read again: those whose state was written, and those whose state
  // fences this leader. A restarted broker may have written such a state without the controller's knowledge.
  std::vector<TopicPartition> to_notify;
  std::move_only_function<void(kafka::AlterPartitionResponse)> done;
};
using ZkIsrUpdatePtr = std::shared_ptr<ZkIsrUpdate>;

void set_result(const zkdata::PartitionStateNode& state, kafka::AlterPartitionResponse::PartitionData& out) {
  out.error_code = ErrorCode::kNone;
  out.leader_id = state.leader;
  out.leader_epoch = state.leader_epoch;
  out.isr = state.isr;
  out.partition_epoch = state.partition_epoch;
}

// Returns the state to write, or nullopt if `out` already holds the final result.
std::optional<zkdata::PartitionStateNode> next_state(const ZkResult& node, BrokerId leader,
                                                     const kafka::AlterPartitionRequest::PartitionData& proposal,
                                                     kafka::AlterPartitionResponse::PartitionData& out) {
  out.partition_index = proposal.partition_index;
  out.error_code = node.code == ZkCode::kNoNode ? ErrorCode::kUnknownTopicOrPartition : ErrorCode::kUnknownServerError;
  if (!node.ok()) return std::nullopt;
  auto state = zkdata::decode_partition_state(node.data, node.stat.version);
  if (!state) return std::nullopt;

  if (state->leader != leader || state->leader_epoch != proposal.leader_epoch) {
    out.error_code = ErrorCode::kFencedLeaderEpoch;
  } else if (state->isr == proposal.new_isr) {
    set_result(*state, out);  // an earlier attempt succeeded, but its response was lost
  } else if (state->partition_epoch != proposal.partition_epoch) {
    out.error_code = ErrorCode::kInvalidUpdateVersion;
  } else {
    // Keep the epoch of the controller that elected the leader.
    state->isr = proposal.new_isr;
    return *state;
  }
  return std::nullopt;
}

// A failed notification is not repeated. The controller keeps the old ISR until it next reads the znode, which it does
// at the latest when a write of its own fails on the znode's version.
void notify(ZkPort& zk, const ZkIsrUpdatePtr& update) {
  if (update->to_notify.empty()) return update->done(std::move(update->response));
  zk.create(std::string(zkpath::kIsrNotifications) + "/isr_change_", zkdata::encode_partition_list(update->to_notify),
            ZkMode::kPersistentSequential, [update](const ZkResult&) { update->done(std::move(update->response)); });
}

void write_states(ZkPort& zk, const ZkIsrUpdatePtr& update) {
  std::vector<ZkRequest> writes;
  for (const auto& change : update->changes) {
    writes.push_back(ZkRequest::set(zkpath::state(change.tp), zkdata::encode_partition_state(change.state),
                                    change.state.partition_epoch));
  }
  zk_all(zk, std::move(writes), [&zk, update](const std::vector<ZkResult>& written) {
    for (size_t i = 0; i < written.size(); ++i) {
      auto& [tp, state, topic, partition] = update->changes[i];
      auto& out = update->response.topics[topic].partitions[partition];
      if (written[i].ok()) {
        state.partition_epoch = written[i].stat.version;
        set_result(state, out);
        update->to_notify.push_back(tp);
      } else {
        out.error_code =
            written[i].code == ZkCode::kBadVersion ? ErrorCode::kInvalidUpdateVersion : ErrorCode::kUnknownServerError;
      }
    }
    notify(zk, update);
  });
}

}  // namespace

void write_isr_to_zookeeper(ZkPort& zk, kafka::AlterPartitionRequest request,
                            std::move_only_function<void(kafka::AlterPartitionResponse)> done) {
  auto update = std::make_shared<ZkIsrUpdate>();
  update->request = std::move(request);
  update->done = std::move(done);

  // Read the state znode of every partition. write_states() then writes the valid proposals, each on the condition that
  // the znode still has the version that was read.
  std::vector<ZkRequest> reads;
  for (const auto& topic : update->request.topics) {
    for (const auto& p : topic.partitions) {
      reads.push_back(ZkRequest::get(zkpath::state({topic.topic_name, p.partition_index})));
    }
  }
  zk_all(zk, std::move(reads), [&zk, update](const std::vector<ZkResult>& nodes) {
    size_t next = 0;
    for (size_t t = 0; t < update->request.topics.size(); ++t) {
      const auto& topic = update->request.topics[t];
      auto& topic_response = update->response.topics.emplace_back();
      topic_response.topic_name = topic.topic_name;
      for (size_t p = 0; p < topic.partitions.size(); ++p) {
        const auto& proposal = topic.partitions[p];
        const TopicPartition tp{topic.topic_name, proposal.partition_index};
        auto& result = topic_response.partitions.emplace_back();
        auto state = next_state(nodes[next++], update->request.broker_id, proposal, result);
        if (state) update->changes.push_back({tp, std::move(*state), t, p});
        // The controller reads the znode again if the leader's epoch is outdated. It must also learn of an earlier
        // attempt whose response was lost.
        if (result.error_code == ErrorCode::kFencedLeaderEpoch || result.error_code == ErrorCode::kNone)
          update->to_notify.push_back(tp);
      }
    }
    write_states(zk, update);
  });
}

}  // namespace kz::broker
