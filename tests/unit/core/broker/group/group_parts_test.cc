// The parts of Group and GroupCoordinator, without their owners.
#include "core/broker/group/group_members.h"
#include "core/broker/group/offset_metadata_manager.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

TEST_CASE("CommittedOffsets applies each commit in flight by its own result") {
  const TopicPartition tp{"t", 0};
  CommittedOffsets offsets;
  const auto prepare = [&](Offset offset) {
    return offsets.prepare_commit(std::nullopt, {{tp, {.offset = offset, .metadata = ""}}});
  };
  const auto first = prepare(7);
  SUBCASE("a later one fails before it completes") {
    offsets.complete_commit(prepare(9), false, -1);
    offsets.complete_commit(first, true, 0);
    CHECK(offsets.current().at(tp).offset == 7);
  }
  SUBCASE("a later one does not undo its removal") {
    CHECK(offsets.remove_if([](const TopicPartition&) { return true; }) == std::vector{tp});
    const auto second = prepare(9);
    offsets.complete_commit(first, true, 0);
    offsets.complete_commit(second, false, -1);
    CHECK(offsets.empty());
  }
}

TEST_CASE("GroupMembers keeps the leader, the instance ids and the common protocols consistent") {
  GroupMembers members;
  const auto add = [&](const std::string& id, MemberProtocols protocols) {
    MemberMetadata member;
    member.id = id;
    member.instance_id = "instance-" + id;
    member.protocols = std::move(protocols);
    members.add(std::move(member));
  };
  add("b", {{"range", Slice()}});
  add("a", {{"sticky", Slice()}, {"range", Slice()}});
  CHECK(members.select_protocol() == "range");
  members.rename_static("b", "c");
  CHECK(members.leader() == "c");
  CHECK(members.check("b", "instance-b") == kafka::ErrorCode::kFencedInstanceId);
  members.remove("c");
  CHECK(members.check("b", "instance-b") == kafka::ErrorCode::kUnknownMemberId);
  CHECK(members.leader() == "a");
  CHECK(members.select_protocol() == "sticky");
}

// This broker leads the only partition of __consumer_offsets.
struct GroupManagerFixture : DataFixture {
  GroupManagerFixture() {
    make_topic(topic, 1);
    groups.startup();
    groups.on_leadership_change({.leaders = {broker->replicas().find(topic, 0)}, .resigned = {}});
    reactor.run();
  }
  const std::string topic{kafka::kOffsetsTopic};
  CoordinatorConfig config{.group = {}, .consumer = {}, .partitions = 1};
  GroupMetadataManager groups{config, broker->replicas(), reactor, {}};
  const Caller caller{reactor.now(), &reactor};
};

TEST_CASE_FIXTURE(GroupManagerFixture, "GroupMetadataManager unloads its groups when it resigns") {
  const GroupSlotPtr slot = groups.find_or_create("g", EmptyGroupId::kRejected, caller).value();
  groups.on_leadership_change({.leaders = {}, .resigned = {{topic, 0}}});
  CHECK(slot->with([](GroupSlot& s) { return s.group.is(GroupState::kDead); }));
  CHECK(groups.find("g", EmptyGroupId::kRejected).error() == kafka::ErrorCode::kNotCoordinator);
}

TEST_CASE_FIXTURE(GroupManagerFixture, "OffsetMetadataManager creates a group only for a commit without a generation") {
  OffsetMetadataManager offsets(config, broker->replicas(), reactor, groups);
  const TopicPartition tp{"t", 0};
  const auto commit = [&](int32_t generation) {
    OffsetCodes result;
    offsets.commit("g", "", std::nullopt, generation, {{tp, {}}}, caller,
                   [&](OffsetCodes codes) { result = std::move(codes); });
    reactor.run();
    return result.at(tp);
  };
  CHECK(commit(3) == kafka::ErrorCode::kIllegalGeneration);
  CHECK(groups.cache().size() == 0);
  CHECK(commit(-1) == kafka::ErrorCode::kNone);
  CHECK(groups.cache().size() == 1);
}

}  // namespace
}  // namespace kz::broker::test
