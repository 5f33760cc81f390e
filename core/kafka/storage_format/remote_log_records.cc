#include "core/kafka/storage_format/remote_log_records.h"

#include <map>
#include <span>

#include "core/kafka/message_schema/describe.h"
#include "core/text/join.h"

namespace kz::kafka {
namespace {

constexpr const char* kSegmentStates[] = {"COPY_SEGMENT_STARTED", "COPY_SEGMENT_FINISHED", "DELETE_SEGMENT_STARTED",
                                          "DELETE_SEGMENT_FINISHED"};
constexpr const char* kPartitionStates[] = {"DELETE_PARTITION_MARKED", "DELETE_PARTITION_STARTED",
                                            "DELETE_PARTITION_FINISHED"};

std::string state_name(std::span<const char* const> names, int8_t state) {
  const auto index = static_cast<size_t>(state);
  return state >= 0 && index < names.size() ? names[index] : std::to_string(state);
}

std::string remote_text(const RemotePartitionId& p) {
  return p.id.to_string() + ":" + p.name + "-" + std::to_string(p.partition);
}
std::string remote_text(const RemoteSegmentId& s) {
  return "{remoteLogSegmentId=RemoteLogSegmentId{topicIdPartition=" + remote_text(s.topic_id_partition) +
         ", id=" + s.id.to_string() + "}";
}
std::string remote_text(const std::optional<Slice>& custom) {
  return custom ? "Optional[CustomMetadata{" + std::to_string(custom->size()) + " bytes}]" : "Optional.empty";
}

std::string remote_text(const RemoteSegmentRecord& r) {
  std::map<int32_t, int64_t> sorted;
  for (const auto& e : r.segment_leader_epochs) sorted[e.leader_epoch] = e.offset;
  const std::string epochs =
      join(sorted, ", ", [](const auto& e) { return std::to_string(e.first) + "=" + std::to_string(e.second); });
  return "RemoteLogSegmentMetadata" + remote_text(r.segment) + ", startOffset=" + std::to_string(r.start_offset) +
         ", endOffset=" + std::to_string(r.end_offset) + ", brokerId=" + std::to_string(r.broker_id) +
         ", maxTimestampMs=" + std::to_string(r.max_timestamp_ms) +
         ", eventTimestampMs=" + std::to_string(r.event_timestamp_ms) + ", segmentLeaderEpochs={" + epochs +
         "}, segmentSizeInBytes=" + std::to_string(r.segment_size_in_bytes) +
         ", customMetadata=" + remote_text(r.custom_metadata) + ", state=" + state_name(kSegmentStates, r.state) +
         ", txnIdxEmpty=" + (r.txn_index_empty ? "true" : "false") + "}";
}
std::string remote_text(const RemoteSegmentUpdateRecord& r) {
  return "RemoteLogSegmentMetadataUpdate" + remote_text(r.segment) +
         ", customMetadata=" + remote_text(r.custom_metadata) + ", state=" + state_name(kSegmentStates, r.state) +
         ", eventTimestampMs=" + std::to_string(r.event_timestamp_ms) + ", brokerId=" + std::to_string(r.broker_id) +
         "}";
}
std::string remote_text(const RemotePartitionDeleteRecord& r) {
  return "RemotePartitionDeleteMetadata{topicPartition=" + remote_text(r.topic_id_partition) +
         ", state=" + state_name(kPartitionStates, r.state) +
         ", eventTimestampMs=" + std::to_string(r.event_timestamp_ms) + ", brokerId=" + std::to_string(r.broker_id) +
         "}";
}

template <class Record>
Fallible<std::string> remote_text_of(Reader& reader) {
  const auto record = decode_body<Record>(reader, 0);
  if (!record) return failure("the record is truncated");
  return remote_text(*record);
}

}  // namespace

KZ_MESSAGE(RemoteSegmentRecord)
KZ_MESSAGE(RemoteSegmentUpdateRecord)
KZ_MESSAGE(RemotePartitionDeleteRecord)

Fallible<std::string> remote_log_text(Bytes record) {
  Reader reader(record);
  const uint32_t frame = reader.uvarint(), api_key = reader.uvarint(), version = reader.uvarint();
  if (!record.empty() && frame != 1) {
    return failure("Could not deserialize metadata record due to unknown frame version " + std::to_string(frame) +
                   "(only frame version 1 is supported)");
  }
  if (!reader.ok()) return failure("the record is truncated");
  if (version != 0) return failure("the record has version " + std::to_string(version) + ", not 0");
  if (api_key == RemoteSegmentRecord::kApiKey) return remote_text_of<RemoteSegmentRecord>(reader);
  if (api_key == RemoteSegmentUpdateRecord::kApiKey) return remote_text_of<RemoteSegmentUpdateRecord>(reader);
  if (api_key == RemotePartitionDeleteRecord::kApiKey) return remote_text_of<RemotePartitionDeleteRecord>(reader);
  return failure("RemoteLogMetadataTransform for apikey: " + std::to_string(api_key) + " does not exist.");
}

}  // namespace kz::kafka
