// Down-conversion of fetched record batches to the message formats that old consumers understand.
// Source: KafkaApis.maybeConvertFetchedData, RecordsUtil.downConvert @ 3.4.0; KIP-283, KIP-110.
#pragma once
#include <cstdint>
#include <expected>

#include "core/broker/replica/partition.h"
#include "core/ports/log.h"

namespace kz::broker {

// Fetch versions below 4 support only magic 0 and 1. Versions below 10 do not support zstd.
constexpr int16_t kFirstVersionWithBatches = 4;
constexpr int16_t kFirstVersionReadAsStored = 10;

// Returns the error for a fetch at `fetch_version` if the topic's configuration rules that version out, otherwise
// kNone. message.downconversion.enable applies only to consumers.
kafka::ErrorCode check_down_conversion(const Partition& partition, int16_t fetch_version, bool from_follower);

// The start of a message, which tells an old consumer to fetch more bytes. It stands in for batches that convert to
// nothing, such as a transaction marker. Without it, the consumer would repeat the same fetch forever.
// Source: LazyDownConversionRecordsSend.buildOverflowBatch @ 3.4.0.
Slice partial_message();

// Down-converts batches from the start of `records` for a fetch below version 4. Stops after `enough` bytes of output
// or when `budget` is used up, and deducts the work from `budget`. Returns kMessageTooLarge if the budget does not
// cover the first batch. Counts the records in `traffic`, which may be null. May be called from any thread.
std::expected<Slice, kafka::ErrorCode> down_convert_records(const Chain& records, TopicStats* traffic,
                                                            const LogStore& store, Offset from, int16_t fetch_version,
                                                            CodecBudget& budget, size_t enough = SIZE_MAX);

}  // namespace kz::broker
