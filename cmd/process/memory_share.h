// What clients' requests may take of the memory that this process can have.
#pragma once
#include <cstdint>

#include "core/broker/request_resources.h"
#include "storage/fs.h"

namespace kz::server {

// Bytes this process can have: the least of the machine's memory, what its control groups leave it (versions 1 and 2),
// and its own limit (ulimit -v, -d). 0 when the system does not say. fs: where /proc and /sys are.
int64_t available_memory(storage::FileSystem& fs);

// An eighth of it for requests that are read and as much for those that are executed; 0: no limit.
int64_t request_memory(storage::FileSystem& fs);

// How a broker divides its memory among what clients control. In bytes; 0 means no limit.
struct BrokerMemory {
  int64_t frames = 0;          // KafkaListenOptions::process_bytes_max, unless queued.max.request.bytes is set
  size_t retained = 0;         // KafkaListenOptions::retained_bytes_max
  size_t unauthenticated = 0;  // KafkaListenOptions::unauthenticated_bytes_max
  broker::RequestLimits requests;
  size_t workers = 1;  // threads for expensive decompression: each may need a few times requests.rewritten_batch
};
// available: bytes, 0 if unknown. network_threads: at least 1.
BrokerMemory divide_memory(int64_t available, size_t network_threads);

}  // namespace kz::server
