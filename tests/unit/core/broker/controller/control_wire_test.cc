// Control requests keep every field that their version supports when encoded and decoded.
#include "core/broker/controller/control_wire.h"

#include <doctest/doctest.h>

#include "core/kafka/header.h"

using namespace kz;
using namespace kz::broker;
using kafka::ErrorCode;

namespace {

// Encodes and decodes the message in the given version.
template <class Message>
Message round_trip(const Message& message, int16_t version) {
  const Slice frame = kafka::encode_request(version, 1, "test", message);
  Reader reader(frame);
  REQUIRE(kafka::decode_request_header(reader).has_value());
  auto out = kafka::decode_body<Message>(reader, version);
  REQUIRE(out.has_value());
  REQUIRE(reader.at_end());
  return std::move(*out);
}

}  // namespace

TEST_CASE("LeaderAndIsr at every version") {
  LeaderAndIsrUpdate update;
  update.controller_id = 1;
  update.controller_epoch = 6;
  update.live_leaders = {{2, "two.example", 9093}};
  for (const char* topic : {"a", "b"}) {
    LeaderAndIsrPartition& p = update.partitions.emplace_back();
    p.tp = {topic, 4};
    p.topic_id = {1, static_cast<uint64_t>(topic[0])};
    p.controller_epoch = 5;
    p.leader = 2;
    p.leader_epoch = 9;
    p.isr = {2, 3};
    p.partition_epoch = 11;
    p.replicas = {3, 2, 1};
    p.is_new = true;
    p.adding = {1};
    p.removing = {3};
    p.recovering = true;
  }
  for (int16_t version = 0; version <= 7; ++version) {
    CAPTURE(version);
    auto sent = to_wire(77, update, version);
    if (version < 2) {
      for (auto& topic : sent.topic_states) {
        topic.partition_states[0].topic_name = topic.topic_name;
        sent.ungrouped_partition_states.push_back(topic.partition_states[0]);
      }
      sent.topic_states.clear();
    }
    const auto message = round_trip(sent, version);
    const ControlRequest control = from_wire(message);
    CHECK(control.broker_epoch == (version >= 2 ? 77 : -1));
    const auto& got = std::get<LeaderAndIsrUpdate>(control.body);
    CHECK(got.controller_id == 1);
    CHECK(got.controller_epoch == 6);
    REQUIRE(got.live_leaders.size() == 1);
    CHECK(got.live_leaders[0].host == "two.example");
    REQUIRE(got.partitions.size() == 2);
    const LeaderAndIsrPartition& p = got.partitions[1];
    CHECK(p.tp == TopicPartition{"b", 4});
    CHECK(p.controller_epoch == 5);
    CHECK(p.leader == 2);
    CHECK(p.leader_epoch == 9);
    CHECK(p.isr == std::vector<BrokerId>{2, 3});
    CHECK(p.partition_epoch == 11);
    CHECK(p.replicas == std::vector<BrokerId>{3, 2, 1});
    CHECK(p.is_new == (version >= 1));
    CHECK(p.adding.size() == (version >= 3 ? 1 : 0));
    CHECK(p.removing.size() == (version >= 3 ? 1 : 0));
    CHECK(p.topic_id == (version >= 5 ? update.partitions[1].topic_id : kafka::Uuid{}));
    CHECK(p.recovering == (version >= 6));
    // The response identifies topics by id in the versions where the request does.
    const LeadershipResult result = {ErrorCode::kNone,
                                     {{{"a", 4}, ErrorCode::kNone}, {{"b", 4}, ErrorCode::kKafkaStorageError}}};
    const LeadershipResult back = from_response(to_response(message, result, version), update);
    REQUIRE(back.partitions.size() == 2);
    CHECK(back.partitions[1].tp == TopicPartition{"b", 4});
    CHECK(back.partitions[1].code == ErrorCode::kKafkaStorageError);
  }
}

TEST_CASE("UpdateMetadata at every version") {
  MetadataUpdate update;
  update.controller_id = 1;
  update.controller_epoch = 6;
  update.live_brokers.push_back(
      {2, {{"INSIDE", "PLAINTEXT", "two.example", 9093}, {"OUTSIDE", "SSL", "two.test", 9094}}, "r1", 5});
  update.topics.push_back({"t", {3, 4}, {{7, {2, 9, 11, 5, {2, 3}, {2}, {3}}}}});
  for (int16_t version = 0; version <= 8; ++version) {
    CAPTURE(version);
    auto sent = to_wire(77, update);
    if (version == 0) {
      sent.live_brokers[0].v0_host = "two.example";
      sent.live_brokers[0].v0_port = 9093;
    }
    if (version < 5) {
      sent.ungrouped_partition_states = sent.topic_states[0].partition_states;
      sent.ungrouped_partition_states[0].topic_name = "t";
      sent.topic_states.clear();
    }
    const ControlRequest control = from_wire(round_trip(sent, version));
    CHECK(control.broker_epoch == (version >= 5 ? 77 : -1));
    const auto& got = std::get<MetadataUpdate>(control.body);
    CHECK(got.controller_epoch == 6);
    REQUIRE(got.live_brokers.size() == 1);
    const BrokerInfo& broker = got.live_brokers[0];
    CHECK(broker.rack.value_or("") == (version >= 2 ? "r1" : ""));
    REQUIRE(broker.endpoints.size() == (version >= 1 ? 2 : 1));
    CHECK(broker.endpoints[0].listener == (version >= 3 ? "INSIDE" : "PLAINTEXT"));
    CHECK(broker.endpoints[0].host == "two.example");
    CHECK(broker.endpoints[0].port == 9093);
    if (version >= 1) CHECK(broker.endpoints[1].security_protocol == "SSL");
    REQUIRE(got.topics.size() == 1);
    CHECK(got.topics[0].name == "t");
    CHECK(got.topics[0].id == (version >= 7 ? kafka::Uuid{3, 4} : kafka::Uuid{}));
    REQUIRE(got.topics[0].partitions.size() == 1);
    PartitionInfo expected = update.topics[0].partitions[0].second;
    if (version < 4) expected.offline.clear();
    CHECK(got.topics[0].partitions[0] == std::pair{7, expected});
  }
}

TEST_CASE("StopReplica at every version; before version 3 the delete flag covers all partitions") {
  StopReplicaUpdate update;
  update.controller_id = 1;
  update.controller_epoch = 6;
  update.partitions = {{{"a", 1}, 3, false}, {{"a", 2}, -2, true}, {{"b", 0}, 4, false}};
  for (int16_t version = 0; version <= 4; ++version) {
    CAPTURE(version);
    auto sent = to_wire(77, update);
    if (version < 3) {
      sent.topic_states.clear();
      sent.delete_partitions = true;
    }
    if (version == 0) sent.ungrouped_partitions = {{"a", 1}, {"a", 2}, {"b", 0}};
    if (version == 1 || version == 2) sent.topics = {{"a", {1, 2}}, {"b", {0}}};
    const ControlRequest control = from_wire(round_trip(sent, version));
    CHECK(control.broker_epoch == (version >= 1 ? 77 : -1));
    const auto& got = std::get<StopReplicaUpdate>(control.body).partitions;
    REQUIRE(got.size() == 3);
    for (size_t i = 0; i < 3; ++i) {
      const StopReplicaPartition& p = update.partitions[i];
      CHECK(got[i].tp == p.tp);
      CHECK(got[i].leader_epoch == (version >= 3 ? p.leader_epoch : -1));
      CHECK(got[i].delete_partition == (version >= 3 ? p.delete_partition : true));
    }
  }
}

TEST_CASE("control request versions follow inter.broker.protocol.version") {
  CHECK(control_versions(304).leader_and_isr == 7);
  CHECK(control_versions(303).leader_and_isr == 6);
  CHECK(control_versions(208).update_metadata == 7);
  CHECK(control_versions(207).leader_and_isr == 4);
  CHECK(control_versions(207).stop_replica == 3);
}
