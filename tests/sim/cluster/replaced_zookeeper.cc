// Replaces ZooKeeper's data under running brokers, with none, an older copy or that of another cluster. No ACL, setting
// or producer id may go backward meanwhile, and the brokers must rejoin when the right data is back.
#include <fmt/format.h>

#include "tests/sim/cluster/cluster_sim.h"

namespace kz::sim {
namespace {

constexpr Duration kRejoinBound = ms(30000);

enum class Replacement : uint8_t { kEmpty, kOlder, kForeign };

// Describes what the broker knows of the changes that SimMetadataWriter makes.
std::string known_changes(SimBroker& host) {
  broker::Broker& server = host.running();
  size_t acls = 0;
  for (const auto pattern : {kafka::PatternType::kLiteral, kafka::PatternType::kPrefixed})
    acls += server.security().authorizer()->acls({kafka::ResourceType::kTopic, pattern, "guarded"}).size();
  return fmt::format("{} ACLs and retention.ms={}", acls, server.configs().log_config(kTopic).retention_ms);
}

}  // namespace

void ClusterSim::await_writer() {
  if (!run_until(world_.now + kRejoinBound, [this] { return !writer_->busy(); }))
    committed_.fail("a change of the metadata does not end");
}

void ClusterSim::await_rejoined_brokers() {
  const auto rejoined = [this] {
    return faults_.all_caught_up() && zk_.controller() >= 0 &&
           std::ranges::all_of(brokers_, [this](const auto& b) { return zk_.broker_epoch(b.first) >= 0; });
  };
  // Until the old sessions have expired, their registrations prove nothing.
  run_for(ms(6000));
  if (!run_until(world_.now + kRejoinBound, rejoined)) committed_.fail("the brokers do not rejoin their ZooKeeper");
}

void ClusterSim::check_replaced_zookeeper(int round) {
  const auto any_broker = [this] { return static_cast<BrokerId>(world_.rng.between(0, scenario_.brokers - 1)); };
  const auto replacement = static_cast<Replacement>(round % 3);

  // The substitutes have the addresses of the real servers. Their history is their own, and is not checked.
  CommittedHistory unchecked;
  unchecked.fail("");
  SimZooKeepers substitutes;
  const bool raises_zxid = replacement == Replacement::kForeign || world_.rng.chance(0.8);
  for (const auto& real : zookeepers_) {
    SimDisk& disk =
        substitutes.emplace_back(std::make_unique<SimServer>(world_, network_, unchecked, ensemble_, real->id()))
            ->disk();
    if (replacement == Replacement::kOlder) {
      for (const std::string& path : files_below(real->disk(), "/data")) disk.put(path, real->disk().contents(path));
    }
    if (raises_zxid) disk.put("/data/version-2/acceptedEpoch", "1000");
  }

  // The older copy lacks only this one change.
  const auto change = pick(world_.rng, {&SimMetadataWriter::add_acl, &SimMetadataWriter::raise_retention,
                                        &SimMetadataWriter::use_up_producer_ids});
  (*writer_.*change)(any_broker());
  await_writer();
  run_for(ms(2000));  // until every broker has seen it
  std::map<BrokerId, std::string> known;
  for (const auto& [id, broker] : brokers_) known[id] = known_changes(*broker);

  world_.note(0, fmt::format("ZOOKEEPER REPLACED by {} data",
                             std::array{"no", "older", "foreign"}[static_cast<size_t>(replacement)]));
  for (const auto& real : zookeepers_) real->kill();
  for (const auto& substitute : substitutes) substitute->boot();
  if (replacement == Replacement::kForeign) writer_->found_other_cluster();
  await_writer();
  run_for(ms(world_.rng.between(3000, 8000)));
  writer_->use_up_producer_ids(any_broker());
  await_writer();
  for (const auto& [id, broker] : brokers_) {
    if (const std::string now = known_changes(*broker); now != known[id])
      committed_.fail(fmt::format("broker {} goes back from {} to {}", id, known[id], now));
  }

  world_.note(0, "ZOOKEEPER PUT BACK");
  for (const auto& substitute : substitutes) {
    if (!substitute->serving()) committed_.fail("a substitute for a ZooKeeper server does not serve");
    substitute->kill();
  }
  faults_.boot_zookeepers();
  await_rejoined_brokers();
}

// A block that a broker has claimed from a substitute shows when the real ZooKeeper issues the same one.
void ClusterSim::check_zookeeper_replacements() {
  await_rejoined_brokers();
  writer_->start();
  for (int round = 0; round < scenario_.zookeeper_replacements && !violated(); ++round) check_replaced_zookeeper(round);
  writer_->use_up_producer_ids(0);
  await_writer();
  writer_->stop();
}

}  // namespace kz::sim
