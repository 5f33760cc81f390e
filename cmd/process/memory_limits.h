// Derives the memory limits for client requests from the memory available to this process.
#pragma once
#include <cstdint>

#include "core/broker/request/request_resources.h"
#include "storage/fs.h"

namespace kz::server {

// Returns the minimum of physical memory, the cgroup limit (v1 or v2) and the resource limits (ulimit -v, -d), in
// bytes. Returns 0 if it is unknown. Reads /proc and /sys through `fs`.
int64_t available_memory(storage::FileSystem& fs);

// Returns one eighth of the available memory, or 0 for no limit. The limit applies separately to requests being
// received and requests being processed.
int64_t request_memory_limit(storage::FileSystem& fs);

// The broker's limits on client-controlled memory, in bytes. 0 means no limit.
struct BrokerMemory {
  int64_t frames = 0;          // KafkaListenOptions::process_bytes_max, unless queued.max.request.bytes is set
  size_t retained = 0;         // KafkaListenOptions::retained_bytes_max
  size_t unauthenticated = 0;  // KafkaListenOptions::unauthenticated_bytes_max
  size_t handshakes = 0;       // KafkaListenOptions::handshake_bytes_max
  size_t producers = 0;        // the producer state of all logs
  broker::RequestLimits requests;
  size_t workers = 1;  // threads for expensive decompression: each may need a few times requests.rewritten_batch
};
// available: bytes, 0 if unknown. network_threads: at least 1.
BrokerMemory divide_memory(int64_t available, size_t network_threads);

struct ProcessMemory {
  int64_t virtual_bytes = 0;
  int64_t resident_bytes = 0;
  int64_t file_backed_bytes = 0;  // the part of resident_bytes that maps files or shared memory
};
// Returns the memory that this process uses, or zeros if /proc is not available.
ProcessMemory read_process_memory(storage::FileSystem& fs);

}  // namespace kz::server
