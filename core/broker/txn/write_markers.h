// Writes transaction markers to partitions that this broker leads, for the local and for remote coordinators.
// Source: KafkaApis.handleWriteTxnMarkersRequest @ 3.4.0.
#pragma once
#include <functional>

#include "core/broker/group/coordinator.h"
#include "core/kafka/message/write_txn_markers.h"

namespace kz::broker {

using TxnMarkersWritten = std::move_only_function<void(kafka::WriteTxnMarkersResponse)>;

// `done` is called once, on any thread, possibly before the function returns. By then, the successful markers are
// replicated and the offsets of committed transactions have taken effect. Both references must outlive the callback.
void write_txn_markers(ReplicaManager& replicas, GroupCoordinator& groups, kafka::WriteTxnMarkersRequest request,
                       Duration timeout, Caller caller, TxnMarkersWritten done);

}  // namespace kz::broker
