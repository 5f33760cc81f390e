// Names for the integer identifiers of the Kafka and ZooKeeper protocols. They are aliases, not distinct types. They
// pass through wire structs, files and arithmetic so often that wrapper types caused more bugs than they caught.
#pragma once
#include <cstdint>

namespace kz {

using Offset = int64_t;       // Kafka log offset
using LeaderEpoch = int32_t;  // KIP-101
using BrokerId = int32_t;
using Zxid = int64_t;  // ZooKeeper transaction id: epoch << 32 | counter
using SessionId = int64_t;
using ServerId = int64_t;  // ZooKeeper myid
using ConnId = uint64_t;   // identifies a connection within this process; never reused

}  // namespace kz
