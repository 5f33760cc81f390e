// Fuzzes a group of the consumer protocol with malformed and unexpected heartbeats, timeouts, failed appends, failovers
// and corrupt records. The input is a sequence of steps: an operation byte, a length byte, and that many bytes of data.
// Findings: a crash; a partition with two owners; a heartbeat without a response; a state that the log does not
// restore; a group that does not converge.
#include <algorithm>
#include <ranges>

#include "core/base/check.h"
#include "tests/unit/core/broker/group/consumer_group_driver.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

using namespace kz;
using broker::test::ConsumerGroupDriver;

constexpr size_t kStepsMax = 64;

void send_heartbeat(ConsumerGroupDriver& d, const Slice& body, int16_t version,
                    std::vector<ConsumerGroupDriver::Pending>& sent) {
  Reader reader(body);
  auto request = kafka::decode_body<ConsumerGroupDriver::Request>(reader, version);
  if (!request) return;
  if (version == 0 && request->member_epoch == 0 && request->member_id.empty()) request->member_id = "generated";
  sent.push_back(d.send(std::move(*request), version));
}

// Each member reports its assignment, or joins again if it cannot. Returns true if the group is then stable.
bool acknowledge_assignments(ConsumerGroupDriver& d) {
  using Request = ConsumerGroupDriver::Request;
  d.advance(ms(1000));
  std::vector<Request> requests;
  for (const auto& [id, member] : d.group->members()) {
    requests.push_back({"g", id, std::max(member.epoch, 0), member.metadata.instance_id, std::nullopt, 10'000,
                        member.metadata.subscribed_topic_names, std::nullopt, std::nullopt, std::nullopt});
    requests.back().topic_partitions =
        broker::group_by_topic_id<Request::TopicPartitions>(std::views::keys(member.assigned));
  }
  for (Request& request : requests) {
    if (d.call(request).error_code == kafka::ErrorCode::kNone) continue;
    request.member_epoch = Request::kJoin;
    request.topic_partitions->clear();
    d.send(request, 0);  // only version 0 admits a blank member id
  }
  d.replicate();
  return d.group->members().empty() || d.group->state() == broker::ConsumerGroupState::kStable;
}

void check_convergence(ConsumerGroupDriver& d) {
  for (int round = 0; !acknowledge_assignments(d); ++round) KZ_ASSERT(round < 20);
  int64_t unassigned = 0;
  for (const auto& [name, topic] : d.image->topics()) {
    if (d.group->subscribed_to(name)) unassigned += topic->partition_count();
  }
  for (const auto& [id, member] : d.group->members()) unassigned -= std::ssize(member.assigned);
  KZ_ASSERT(unassigned == 0);
}

}  // namespace

int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  ConsumerGroupDriver d({.assignment_interval_ms = 100, .max_size = 4});
  d.set_topic("t", 1, 4);
  d.set_topic("u", 2, 2);
  std::vector<ConsumerGroupDriver::Pending> sent;
  bool records_intact = true;
  for (size_t at = 0, steps = 0; at + 2 <= size && steps < kStepsMax; ++steps) {
    const uint8_t operation = data[at] % 8, argument = data[at] / 8;
    const size_t length = std::min<size_t>(data[at + 1], size - at - 2);
    const Slice bytes = Slice::copy_of(std::string_view(reinterpret_cast<const char*>(data) + at + 2, length));
    at += 2 + length;
    if (operation <= 1) send_heartbeat(d, bytes, operation, sent);
    if (operation == 2) d.replicate();
    if (operation == 3) d.advance(ms(argument * argument * 50));
    if (operation == 4) d.append(kafka::ErrorCode::kCoordinatorNotAvailable, argument % 2 == 0);
    if (operation == 5) d.set_topic("t", 1 + argument % 2 * 2u, argument / 2);
    if (operation == 6 && !d.log.empty()) {
      std::next(d.log.begin(), argument % std::ssize(d.log))->second = bytes;
      records_intact = false;
    }
    if (operation >= 6) d.fail_over();
    KZ_ASSERT(!d.has_partition_with_two_owners());
  }
  d.advance(ms(1000));
  d.replicate();
  KZ_ASSERT(std::ranges::all_of(sent, [](const auto& response) { return response->has_value(); }));
  const std::string before = d.described();
  d.fail_over();
  KZ_ASSERT(!records_intact || d.described() == before);
  if (records_intact) check_convergence(d);
  // When all sessions have expired, the group's tombstones must leave nothing in the log.
  d.advance(ms(d.config.session_timeout_ms));
  d.replicate();
  KZ_ASSERT(d.group->deletable());
  d.store(d.group->tombstones());
  KZ_ASSERT(d.log.empty() && d.memory.used() == 0);
  return 0;
}
