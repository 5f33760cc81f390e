// Pure functions that convert control requests to and from Kafka's messages. They read every version up to Kafka 3.4.
// Source: LeaderAndIsrRequest.java, UpdateMetadataRequest.java, StopReplicaRequest.java @ 3.4.0.
#pragma once
#include <cstdint>

#include "core/broker/controller/control_requests.h"
#include "core/kafka/message/leader_and_isr.h"
#include "core/kafka/message/stop_replica.h"
#include "core/kafka/message/update_metadata.h"

namespace kz::broker {

ControlRequest from_wire(const kafka::LeaderAndIsrRequest& request);
ControlRequest from_wire(const kafka::UpdateMetadataRequest& request);
ControlRequest from_wire(const kafka::StopReplicaRequest& request);

// These support the versions of Kafka 2.7 and later (see control_versions).
kafka::LeaderAndIsrRequest to_wire(int64_t broker_epoch, const LeaderAndIsrUpdate& update, int16_t version);
kafka::UpdateMetadataRequest to_wire(int64_t broker_epoch, const MetadataUpdate& update);
kafka::StopReplicaRequest to_wire(int64_t broker_epoch, const StopReplicaUpdate& update);

// From version 5 on, a LeaderAndIsr response identifies topics by the ids in the request.
kafka::LeaderAndIsrResponse to_response(const kafka::LeaderAndIsrRequest& request, const LeadershipResult& result,
                                        int16_t version);
kafka::StopReplicaResponse to_response(const LeadershipResult& result);
LeadershipResult from_response(const kafka::LeaderAndIsrResponse& response, const LeaderAndIsrUpdate& update);
LeadershipResult from_response(const kafka::StopReplicaResponse& response);

// The highest request versions that an inter.broker.protocol.version allows (207 means 2.7).
struct ControlVersions {
  int16_t leader_and_isr = 7;
  int16_t update_metadata = 8;
  int16_t stop_replica = 4;
};
ControlVersions control_versions(int32_t protocol_version);

}  // namespace kz::broker
