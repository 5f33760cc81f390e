#include "cmd/kafka/records/replay_lock.h"

#include <fmt/format.h>

#include <chrono>

#include "cmd/kafka/records/client_setup.h"
#include "core/admin/browse/topic_offsets.h"
#include "core/admin/groups.h"

namespace kz::cmd {
namespace {

// A join waits for the session of a replay that was killed.
constexpr std::chrono::seconds kReplaySessionTimeout(10), kReplayJoinWaitMax(15);

}  // namespace

bool ReplayLock::await_membership() {
  const auto deadline = std::chrono::steady_clock::now() + kReplayJoinWaitMax;
  bool joined = false;
  client::FetchedChunk chunk;
  client::ConsumerFailure failure;
  while (!joined && std::chrono::steady_clock::now() < deadline &&
         member_->next(chunk, failure, 20) == RecordSource::PollStatus::kNothing) {
    member_->runtime().on_reactor([&] { joined = member_->consumer().stable(); });
  }
  return joined;
}

Done ReplayLock::take(Tool& tool, const TopicPartition& tp) {
  KZ_TRY(const auto topics, tool.session.run(admin::require_topic, tp.topic, std::vector{tp.partition}));
  if (topics.at(tp.topic).partitions.find(tp.partition)->second.replicas.size() == 1) return {};
  const std::string group = "kz-replay-" + tp.text();
  KZ_TRY(ClientConfig config, command_client_config(ClientKind::kConsumer, tool.options));
  config.set("group.id", group);
  config.set("session.timeout.ms", std::to_string(std::chrono::milliseconds(kReplaySessionTimeout).count()));
  config.set("heartbeat.interval.ms", "1000");
  KZ_RETURN_IF_ERROR(config.check());
  KZ_TRY(ConsumerSetup setup, consumer_setup(config));
  const auto join = [](client::Consumer& consumer, client::KafkaClient&) {
    consumer.set_revocation_listener(nullptr);  // another replay's join must not wait for this thread
    consumer.subscribe({});
  };
  member_ = std::make_unique<RecordSource>(connector_options(config), std::move(setup.kafka), setup.consumer, join);
  if (await_membership()) {
    const auto described = tool.session.run(admin::describe_groups, admin::group_set({group})).at(group);
    if (described && described->members.size() <= 1) return {};
    if (described) {
      return std::unexpected(message_only_error("another process is replaying records of " + tp.text(),
                                                "wait until it has ended, and replay one directory at a time"));
    }
  }
  hint(fmt::format("cannot join group {}, so nothing prevents another replay of {} meanwhile", group, tp.text()));
  return {};
}

ReplayLock::~ReplayLock() {
  if (member_) member_->stop();
}

}  // namespace kz::cmd
