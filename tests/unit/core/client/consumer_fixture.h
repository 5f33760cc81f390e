// A consumer and a scripted cluster with one topic, t, of two partitions. Tests set the brokers' data and errors.
#pragma once
#include <doctest/doctest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/client/consumer/consumer.h"
#include "core/kafka/message/find_coordinator.h"
#include "core/kafka/message/heartbeat.h"
#include "core/kafka/message/leave_group.h"
#include "core/kafka/message/list_offsets.h"
#include "core/kafka/record/builder.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::client::test {

using kafka::ErrorCode;

inline Slice batch_of(Offset base, const std::vector<std::string>& values, kafka::Codec codec = kafka::Codec::kNone) {
  kafka::BatchBuilder b({.codec = codec, .base_offset = base});
  for (const auto& v : values) b.append(1, std::nullopt, as_bytes(v));
  auto bytes = b.build();
  REQUIRE(bytes);
  return *bytes;
}

struct ConsumerFixture {
  FakeExecutor executor;
  FakeConnector connector{executor};
  FakeCluster brokers{connector};
  CapturedLog log;
  Rng rng{3};
  std::unique_ptr<KafkaClient> client;
  std::unique_ptr<Consumer> consumer;
  std::map<std::pair<int32_t, Offset>, Slice> data;  // fetch results by partition and offset
  std::map<int32_t, Offset> begin, end, committed;
  std::map<int32_t, LeaderEpoch> committed_epochs;
  std::map<int32_t, ErrorCode> fetch_errors;  // each is returned once
  std::vector<std::string> read;
  std::vector<std::string> failures;
  std::vector<std::vector<TopicPartition>> assignments;
  std::vector<int8_t> isolation;
  int joins = 0, leaves = 0, heartbeats = 0;
  ErrorCode heartbeat_error = ErrorCode::kNone;
  std::function<ErrorCode()> commit_error = [] { return ErrorCode::kNone; };  // called for each request
  bool auto_release = true;
  bool others_join = true;
  ConnId joined_by = 0, left_by = 0;

  explicit ConsumerFixture(ConsumerConfig config = {}) {
    KafkaClientConfig c;
    c.bootstrap = {{"boot", 9}};
    c.client_id = "c";
    client = std::make_unique<KafkaClient>(c, connector, executor, rng);
    brokers.add_topic("t", 2);
    script();
    if (config.group.group_id.empty()) config.group.group_id = "g";
    consumer = std::make_unique<Consumer>(*client, config);
    consumer->set_chunk_listener([this](FetchedChunk chunk) {
      RecordReader reader(true);
      const auto intact = reader.read(chunk, [&](const ConsumedRecord& r) {
        read.push_back(std::to_string(chunk.tp.partition) + ":" + std::to_string(r.offset) + "=" +
                       std::string(as_text(r.value)));
        return true;
      });
      if (!intact) failures.push_back(intact.error().text());
      if (auto_release) consumer->release(chunk.tp, chunk.records.size(), chunk.next);
    });
    consumer->set_failure_listener([this](const ConsumerFailure& f) { failures.push_back(f.exception); });
    consumer->set_assignment_listener([this](const auto& list) { assignments.push_back(list); });
  }

  void script() {
    brokers.on<kafka::FindCoordinatorRequest, kafka::FindCoordinatorResponse>([](const auto& r, int16_t) {
      kafka::FindCoordinatorResponse response;
      response.coordinators.push_back({r.coordinator_keys.at(0), 0, "b0", 1000, ErrorCode::kNone, std::nullopt});
      return response;
    });
    brokers.on<kafka::JoinGroupRequest, kafka::JoinGroupResponse>(
        [this](const kafka::JoinGroupRequest& r, int16_t) -> std::optional<kafka::JoinGroupResponse> {
          kafka::JoinGroupResponse response;
          if (r.member_id.empty()) {
            response.error_code = ErrorCode::kMemberIdRequired;
            response.member_id = "m1";
            return response;
          }
          ++joins;
          joined_by = brokers.last_request.conn;
          if (!others_join) return std::nullopt;
          response.generation_id = joins;
          response.protocol_type = "consumer";
          response.protocol_name = r.protocols[0].name;
          response.leader = response.member_id = r.member_id;
          response.members.push_back({r.member_id, std::nullopt, r.protocols[0].metadata});
          return response;
        });
    brokers.on<kafka::SyncGroupRequest, kafka::SyncGroupResponse>([](const kafka::SyncGroupRequest& r, int16_t) {
      kafka::SyncGroupResponse response;
      for (const auto& a : r.assignments) response.assignment = a.assignment.detach();
      return response;
    });
    brokers.on<kafka::HeartbeatRequest, kafka::HeartbeatResponse>([this](const auto&, int16_t) {
      ++heartbeats;
      kafka::HeartbeatResponse response;
      response.error_code = std::exchange(heartbeat_error, ErrorCode::kNone);
      return response;
    });
    brokers.on<kafka::LeaveGroupRequest, kafka::LeaveGroupResponse>([this](const auto&, int16_t) {
      ++leaves;
      left_by = brokers.last_request.conn;
      return kafka::LeaveGroupResponse{};
    });
    brokers.on<kafka::OffsetFetchRequest, kafka::OffsetFetchResponse>(
        [this](const kafka::OffsetFetchRequest& r, int16_t version) {
          CHECK(version == 8);
          kafka::OffsetFetchResponse response;
          auto& g = response.groups.emplace_back();
          g.group_id = r.groups[0].group_id;
          for (const auto& t : *r.groups[0].topics) {
            auto& out = g.topics.emplace_back();
            out.name = t.name;
            for (int32_t p : t.partition_indexes) {
              auto& part = out.partitions.emplace_back();
              part.partition_index = p;
              part.committed_offset = committed.contains(p) ? committed[p] : -1;
              part.committed_leader_epoch = committed_epochs.contains(p) ? committed_epochs[p] : -1;
            }
          }
          return response;
        });
    brokers.on<kafka::OffsetCommitRequest, kafka::OffsetCommitResponse>(
        [this](const kafka::OffsetCommitRequest& r, int16_t) {
          const ErrorCode error = commit_error();
          kafka::OffsetCommitResponse response;
          for (const auto& t : r.topics) {
            auto& out = response.topics.emplace_back();
            out.name = t.name;
            for (const auto& p : t.partitions) {
              if (error == ErrorCode::kNone) {
                committed[p.partition_index] = p.committed_offset;
                committed_epochs[p.partition_index] = p.committed_leader_epoch;
              }
              out.partitions.push_back({p.partition_index, error});
            }
          }
          return response;
        });
    brokers.on<kafka::ListOffsetsRequest, kafka::ListOffsetsResponse>(
        [this](const kafka::ListOffsetsRequest& r, int16_t) {
          isolation.push_back(r.isolation_level);
          kafka::ListOffsetsResponse response;
          for (const auto& t : r.topics) {
            auto& out = response.topics.emplace_back();
            out.name = t.name;
            for (const auto& p : t.partitions) {
              auto& part = out.partitions.emplace_back();
              part.partition_index = p.partition_index;
              part.offset = p.timestamp == -2 ? begin[p.partition_index] : end[p.partition_index];
            }
          }
          return response;
        });
    brokers.on<kafka::FetchRequest, kafka::FetchResponse>(
        [this](const kafka::FetchRequest& r, int16_t version) -> std::optional<kafka::FetchResponse> {
          CHECK(version == 12);
          kafka::FetchResponse response;
          bool any = false;
          for (const auto& t : r.topics) {
            auto& out = response.responses.emplace_back();
            out.topic = t.topic;
            for (const auto& p : t.partitions) {
              auto& part = out.partitions.emplace_back();
              part.partition_index = p.partition;
              if (auto e = fetch_errors.find(p.partition); e != fetch_errors.end()) {
                part.error_code = e->second;
                fetch_errors.erase(e);
                any = true;
              } else if (auto d = data.find({p.partition, p.fetch_offset}); d != data.end()) {
                part.records = d->second;
                any = true;
              }
            }
          }
          if (!any) return std::nullopt;  // a long poll that the test does not wait for
          return response;
        });
  }
};

}  // namespace kz::client::test
