// Fetch answers for readers that do not know today's record batches: records are written again in their format.
// Source: KafkaApis.maybeConvertFetchedData, RecordsUtil.downConvert @ 3.4.0; KIP-283, KIP-110.
#pragma once
#include <cstdint>
#include <expected>

#include "core/broker/replica/partition.h"
#include "core/ports/log.h"

namespace kz::broker {

// Fetch below version 4 reads messages of magic 0 or 1, and below version 10 no zstd.
constexpr int16_t kFirstVersionWithBatches = 4;
constexpr int16_t kFirstVersionReadAsStored = 10;

// The error for a fetch of this version if the topic's configuration rules it out, else kNone.
kafka::ErrorCode check_old_reader(const Partition& partition, int16_t fetch_version);

// Down-converts batches from the start of `records` for a fetch below version 4, until `enough` bytes are produced or
// the budget, which is reduced, runs out. kMessageTooLarge: the budget does not cover the first batch. Any thread.
std::expected<Slice, kafka::ErrorCode> convert_for_old_reader(const Chain& records, const LogStore& store, Offset from,
                                                              int16_t fetch_version, CodecBudget& budget,
                                                              size_t enough = SIZE_MAX);

}  // namespace kz::broker
