// Handles DeleteRecords: advances the log start offset and responds when it is durable on the leader and on all live
// followers. Apache's broker responds before it writes its checkpoint.
// Source: KafkaApis.handleDeleteRecordsRequest, ReplicaManager.deleteRecords, DelayedDeleteRecords @ 3.4.0; KIP-107.
#include "core/kafka/message/delete_records.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>
#include <vector>

#include "core/broker/api/handlers.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

class DeleteRecordsOperation final : public DelayedOperation {
 public:
  DeleteRecordsOperation(Broker& broker, RequestContext context)
      : DelayedOperation(context.reactor()), broker_(broker), context_(std::move(context)) {}

  void begin(kafka::DeleteRecordsRequest request) {
    // Advance the log start offset of each partition on this broker, the leader.
    for (auto& topic : request.topics) {
      auto& out = response_.topics.emplace_back();
      for (const auto& requested : topic.partitions) {
        auto& result = out.partitions.emplace_back();
        result.partition_index = requested.partition_index;
        result.low_watermark = -1;
        Slot& slot = slots_.emplace_back();
        if (kafka::is_internal_topic(topic.name)) {
          result.error_code = ErrorCode::kInvalidTopicException;
          continue;
        }
        const auto partition = broker_.replicas().find_or_error(topic.name, requested.partition_index);
        const KafkaResult<Offset> target =
            partition ? (*partition)->delete_records_before(requested.offset) : std::unexpected(partition.error());
        if (!target) {
          result.error_code = target.error();
          continue;
        }
        slot.partition = *partition;
        slot.target = *target;
      }
      out.name = std::move(topic.name);
    }

    // The followers learn the new offset from a fetch response, and report their own in the next request.
    for (const Slot& slot : slots_) {
      if (!slot.partition) continue;
      slot.partition->add_waiter(Partition::kFollowerLogStart, shared_from_this());
      slot.partition->log().sync_log_start_offset(
          [partition = slot.partition, failed = slot.sync_failed](Status synced) {
            *failed = !synced;
            partition->wake_all();
          });
    }
    // The session cancels the operation if the connection closes. start() calls try_complete() now, after each wake-up
    // by a partition, and at the timeout.
    context_.session().add_pending(weak_from_this());
    start(ms(std::max(request.timeout_ms, 0)));
  }

 private:
  struct Slot {
    std::shared_ptr<Partition> partition;  // null if the partition was rejected
    Offset target = 0;
    std::shared_ptr<std::atomic<bool>> sync_failed = std::make_shared<std::atomic<bool>>(false);
  };

  // Returns the lowest durable log start offset of the leader and the live followers.
  KafkaResult<Offset> low_watermark(const Slot& slot) const {
    const Partition& partition = *slot.partition;
    if (partition.log().offline() || *slot.sync_failed) return std::unexpected(ErrorCode::kKafkaStorageError);
    KZ_TRY(const auto followers, partition.followers(false));
    Offset low = partition.log().durable_log_start_offset();
    const MetadataImagePtr image = broker_.image();
    for (const FollowerPosition& f : followers) {
      if (image->alive(f.id)) low = std::min(low, f.log_start);
    }
    return low;
  }

  bool try_complete(bool timed_out) override {
    bool all = true;
    size_t i = 0;
    for (auto& topic : response_.topics) {
      for (auto& result : topic.partitions) {
        const Slot& slot = slots_[i++];
        if (!slot.partition) continue;
        const auto low = low_watermark(slot);
        result.low_watermark = low.value_or(-1);
        result.error_code = ErrorCode::kNone;
        if (!low) {
          result.error_code = low.error();
        } else if (*low < slot.target) {
          // This error is sent only if the wait ends now. Otherwise the next check overwrites it.
          result.error_code = ErrorCode::kRequestTimedOut;
          all = false;
        }
      }
    }

    if (!all && !timed_out) return false;
    context_.respond(response_);
    return true;
  }

  void unregister() override {
    for (const Slot& slot : slots_) {
      if (slot.partition) slot.partition->remove_waiter(Partition::kFollowerLogStart, this);
    }
    context_.session().drop_pending(this);
  }

  Broker& broker_;
  RequestContext context_;
  kafka::DeleteRecordsResponse response_;
  std::vector<Slot> slots_;  // in the order of the response's partitions
};

}  // namespace

void handle(const Services& services, RequestContext& context, kafka::DeleteRecordsRequest&& request) {
  std::make_shared<DeleteRecordsOperation>(services.broker, context.respond_later())->begin(std::move(request));
}

}  // namespace kz::broker
