#include "cmd/server/kafka/broker_identity.h"

#include "core/broker/zk/broker_id.h"

namespace kz::server {

Task<std::expected<BrokerIdentity, std::string>> resolve_identity(BrokerZooKeeper& zookeeper, BrokerStorage& storage,
                                                                  broker::Registration& registration,
                                                                  const config::KafkaConfig& config) {
  BrokerIdentity out;
  auto finding_cluster_id =
      zookeeper.call<std::string>("/cluster/id", [&](auto done) { registration.find_cluster_id(std::move(done)); });
  const auto existing_id = co_await finding_cluster_id;
  if (!existing_id) co_return std::unexpected(existing_id.error());
  // Checked before anything is created. A broker with existing data must not start a new cluster in an empty ZooKeeper,
  // because brokers that are still running would join it.
  const auto stored = storage.check_identity(existing_id->empty() ? kNoClusterId : *existing_id, config.broker_id);
  if (!stored) co_return std::unexpected(stored.error());
  auto creating_paths =
      zookeeper.call<void>("create top level nodes", [&](auto done) { registration.ensure_paths(std::move(done)); });
  const auto paths = co_await creating_paths;
  if (!paths) co_return std::unexpected(paths.error());
  auto getting_cluster_id =
      zookeeper.call<std::string>("/cluster/id", [&](auto done) { registration.cluster_id(std::move(done)); });
  const auto cluster = co_await getting_cluster_id;
  if (!cluster) co_return std::unexpected(cluster.error());
  out.cluster_id = *cluster;
  log::Logger("kafka.server.KafkaServer").info("Cluster ID = {}", out.cluster_id);

  const auto known = broker::known_broker_id(*stored, config);
  if (!known) co_return std::unexpected(known.error());
  if (*known) {
    out.id = **known;
    co_return out;
  }
  auto generating = zookeeper.call<BrokerId>("/brokers/seqid", [&](auto done) {
    registration.generate_broker_id(config.reserved_broker_max_id, std::move(done));
  });
  const auto generated = co_await generating;
  if (!generated) co_return std::unexpected(generated.error());
  out.id = *generated;
  co_return out;
}

}  // namespace kz::server
