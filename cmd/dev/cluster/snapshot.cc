#include "cmd/dev/cluster/snapshot.h"

#include <algorithm>

#include "cmd/dev/suggest_dev.h"
#include "core/kafka/internal_topics.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/number.h"

namespace kz::dev {
namespace {

Fallible<void> check_isr_membership(const broker::MetadataImage& image, const std::string& topic, int32_t number,
                                    BrokerId replica) {
  const broker::PartitionInfo& p = *image.partition(topic, number);
  // `p.offline` is no excuse: it still lists a broker that has just returned, until the partition's next update.
  if (p.leader == kNoLeader || image.alive(replica) == (std::ranges::count(p.isr, replica) > 0)) return {};
  return failure(fmt::format("the ISR of {}-{} is {}", topic, number, join(p.isr, ",")));
}

Fallible<void> check_partitions(const Snapshot& cluster, const broker::MetadataImage& image, bool in_sync) {
  const auto is_down = [&](BrokerId id) { return cluster.is_down(id); };
  const auto is_alive = [&](BrokerId id) { return image.alive(id); };
  for (const auto& [name, topic] : image.topics()) {
    for (const auto& [number, p] : topic->partitions) {
      // Once an in-sync replica is back, the controller only waits a while for the others.
      const bool electable = std::ranges::none_of(p.replicas, is_down) || std::ranges::any_of(p.isr, is_alive);
      if (p.leader == kNoLeader ? in_sync && electable : is_down(p.leader))
        return failure(fmt::format("{}-{} has no new leader", name, number));
      if (!in_sync) continue;
      for (const BrokerId id : p.replicas) KZ_RETURN_IF_ERROR(check_isr_membership(image, name, number, id));
    }
  }
  return {};
}

// Returns the partition whose leader `selector` names, as leader:TOPIC-NUMBER or as coordinator:GROUP. Otherwise null.
const broker::PartitionInfo* find_partition(const broker::MetadataImage& image, std::string_view selector) {
  const std::string_view name = selector.substr(selector.find(':') + 1);
  if (selector.starts_with("leader:")) {
    const size_t dash = name.rfind('-');
    return image.partition(name.substr(0, dash), parse_integer<int32_t>(name.substr(dash + 1)).value_or(-1));
  }
  if (!selector.starts_with("coordinator:") || name.empty()) return nullptr;
  return image.coordinator_partition(kafka::kOffsetsTopic, name);
}

}  // namespace

const char* state_name(State state) {
  static constexpr const char* kNames[] = {"running", "stopped", "paused", "isolated", "unreachable"};
  return kNames[std::to_underlying(state)];
}

std::string addresses_of(const std::vector<ServerStatus>& servers, const std::string& host) {
  return join(servers, ",", [&](const ServerStatus& s) { return host_port_text(host, s.port); });
}

std::vector<ServerStatus> Snapshot::servers() const {
  std::vector<ServerStatus> all = zookeepers;
  all.insert(all.end(), brokers.begin(), brokers.end());
  return all;
}

bool Snapshot::is_down(BrokerId id) const {
  return std::ranges::any_of(brokers, [&](const ServerStatus& b) { return b.id == id && !b.running(); });
}

Fallible<void> Snapshot::check_quorum() const {
  if (2 * std::ranges::count_if(zookeepers, &ServerStatus::running) > std::ssize(zookeepers)) return {};
  const auto state = [](const ServerStatus& s) { return s.name() + " is " + state_name(s.state); };
  return failure("ZooKeeper has no quorum: " + join(zookeepers, ", ", state), "start, resume or heal its servers first",
                 Errc::kUnavailable);
}

Fallible<void> Snapshot::check_ensemble() const {
  KZ_RETURN_IF_ERROR(check_quorum());
  const auto count = [&](const char* role) {
    return std::ranges::count_if(zookeepers, [&](const ServerStatus& s) { return s.running() && s.role == role; });
  };
  if (count("looking") > 0 || count("leader") + count("standalone") != 1)
    return failure("ZooKeeper is electing a leader");
  return {};
}

Fallible<void> Snapshot::check_settled(bool in_sync) const {
  KZ_RETURN_IF_ERROR(check_ensemble());
  std::optional<BrokerId> controller;
  for (const ServerStatus& observer : brokers) {
    if (!observer.running()) continue;
    if (observer.session == 0) return failure(observer.title() + " is not registered in ZooKeeper");
    const BrokerId known = observer.image->controller_id();
    if (known < 0 || is_down(known) || controller.value_or(known) != known)
      return failure("the brokers are electing a controller");
    controller = known;
    for (const ServerStatus& b : brokers) {
      if (observer.image->alive(b.id) != b.running())
        return failure(
            fmt::format("{} has not learned that {} is {}", observer.title(), b.title(), state_name(b.state)));
    }
    KZ_RETURN_IF_ERROR(check_partitions(*this, *observer.image, in_sync));
    if (in_sync && !observer.leads_as_in_image) return failure(observer.title() + " does not lead its partitions yet");
  }
  return {};
}

Fallible<void> Snapshot::check_reacted_to(BrokerId id) const {
  KZ_RETURN_IF_ERROR(check_settled(false));
  for (const ServerStatus& observer : brokers) {
    if (!observer.running()) continue;
    for (const auto& [name, topic] : observer.image->topics()) {
      for (const auto& [number, p] : topic->partitions) {
        if (std::ranges::count(p.replicas, id) == 0) continue;
        if (p.leader == kNoLeader && std::ranges::none_of(p.replicas, [&](BrokerId each) { return is_down(each); }))
          return failure(fmt::format("{}-{} has no new leader", name, number));
        KZ_RETURN_IF_ERROR(check_isr_membership(*observer.image, name, number, id));
      }
    }
    if (!observer.leads_as_in_image) return failure(observer.title() + " does not lead its partitions yet");
  }
  return {};
}

Fallible<ServerStatus> Snapshot::find(const std::string& selector) const {
  bool is_role = selector == "controller" || selector == "zookeeper:leader" ||
                 (selector == "zookeeper:follower" && zookeepers.size() > 1);
  for (const ServerStatus& s : servers()) {
    if (s.name() == selector) return s;
    if (s.image) {
      const broker::PartitionInfo* const partition = find_partition(*s.image, selector);
      if (partition != nullptr && partition->leader == s.id && s.running()) return s;
      is_role = is_role || partition != nullptr;
    }
    const std::string role = s.is_zookeeper ? "zookeeper:" + (s.role == "standalone" ? "leader" : s.role) : s.role;
    if (is_role && s.running() && role == selector) return s;
  }
  if (is_role)
    return failure("no running server is " + selector, "see " + suggest_dev({"status"}, data_dir), Errc::kUnavailable);
  if (selector.starts_with("coordinator:") && !selector.ends_with(':'))
    return failure("no group has a coordinator yet", "start a consumer first", Errc::kNotFound);
  return failure("there is no server " + selector,
                 "available: " + join(servers(), ", ", &ServerStatus::name) +
                     ", controller, leader:TOPIC-PARTITION, coordinator:GROUP, zookeeper:leader and zookeeper:follower",
                 Errc::kNotFound);
}

}  // namespace kz::dev
