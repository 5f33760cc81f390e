#include "cmd/dev/dev_admin.h"

#include "cmd/cli/option_table.h"
#include "cmd/dev/faults/kafka_faults.h"
#include "cmd/kafka/common/client_session.h"
#include "core/broker/topic_name.h"
#include "core/text/number.h"

namespace kz::dev {
namespace {

constexpr int32_t kCreationTimeoutMs = 30'000;
constexpr int32_t kDescriptionTimeoutMs = 2000;  // a paused coordinator delays a wait and a shutdown by this much

// An admin client of the brokers that are running when it is created.
class OwnClient {
 public:
  OwnClient(DevCluster& cluster, int32_t timeout_ms) {
    cmd::ClientConfig config(cmd::ClientKind::kAdmin);
    config.set("client.id", kOwnClientId);
    if (cluster.security()) {
      for (const auto& [key, value] : cluster.security()->java) config.set(key, value);
    }
    auto brokers = cluster.snapshot().brokers;
    if (std::ranges::any_of(brokers, &ServerStatus::running))
      std::erase_if(brokers, std::not_fn(&ServerStatus::running));
    const auto bootstrap = parse_bootstrap(addresses_of(brokers, cluster.options().local_host()));
    session_.emplace(cmd::connector_options(config), config.client_config(bootstrap.servers), [](const auto&) {});
    session_->runtime().on_reactor([&] { admin_.emplace(session_->kafka(), timeout_ms); });
  }
  ~OwnClient() {
    session_->runtime().on_reactor([this] { admin_.reset(); });
  }

  auto run(auto operation, auto argument) {
    return session_->runtime().run([&] { return operation(*admin_, argument); });
  }

 private:
  std::optional<cmd::ClientSession> session_;
  std::optional<admin::Client> admin_;
};

}  // namespace

Fallible<admin::NewTopic> parse_topic(const std::string& text) {
  const std::vector<std::string> parts = cmd::words_of(text, ':');
  const auto partitions = parts.size() > 1 ? parse_integer_in<int32_t>(parts[1], 1) : -1;
  const auto replicas = parts.size() > 2 ? parse_integer_in<int16_t>(parts[2], 1) : int16_t{-1};
  if (std::ssize(parts) != std::ranges::count(text, ':') + 1 || parts.size() > 3 ||
      !broker::valid_topic_name(parts[0]) || !partitions || !replicas)
    return failure("--topic '" + text + "': expected NAME[:PARTITIONS[:REPLICAS]], such as orders:6");
  return admin::NewTopic{parts[0], *partitions, *replicas};
}

Fallible<void> create_topics(DevCluster& cluster, const std::vector<admin::NewTopic>& topics) {
  for (const admin::NewTopic& topic : topics) {
    const auto created = OwnClient(cluster, kCreationTimeoutMs).run(admin::create_topic, topic);
    if (!created && created.error().kafka_error != kafka::ErrorCode::kTopicAlreadyExists)
      return failure("cannot create the topic " + topic.name + ": " + created.error().message);
    int32_t partitions = 0;
    KZ_RETURN_IF_ERROR(cluster.wait_until(ms(kCreationTimeoutMs), [&]() -> Fallible<void> {
      for (const ServerStatus& b : cluster.snapshot().brokers) {
        if (b.image->topic(topic.name) == nullptr) return failure(b.title() + " does not know the topic " + topic.name);
        partitions = b.image->topic(topic.name)->partition_count();
      }
      return {};
    }));
    if (!created && topic.partitions > 0 && partitions != topic.partitions)
      fmt::print(stderr, "kz dev: the topic {} exists, and keeps its {} partitions\n", topic.name, partitions);
  }
  return {};
}

Fallible<admin::GroupDescription> wait_for_group(DevCluster& cluster, const std::string& group,
                                                 std::optional<int64_t> members, Duration timeout) {
  std::optional<OwnClient> client;
  admin::AdminResult<admin::GroupDescription> found;
  KZ_RETURN_IF_ERROR(cluster.wait_until(timeout, [&]() -> Fallible<void> {
    // An isolated broker would go on describing a group that has moved.
    if (!client || !found || cluster.snapshot().is_down(found->coordinator.id))
      client.emplace(cluster, kDescriptionTimeoutMs);
    found = client->run(admin::describe_groups, admin::group_set({group})).at(group);
    if (!found) return failure("cannot describe group " + group + ": " + found.error().message);
    const int64_t count = std::ssize(found->members);
    if (members.value_or(count) == count && (members == 0 || found->state == "Stable")) return {};
    if (!found->exists()) return failure("group " + group + " does not exist");
    return failure(fmt::format("group {} is {}, and its number of members is {}", group, found->state, count));
  }));
  return *found;
}

}  // namespace kz::dev
