#include "cmd/server/kafka/broker_identity.h"

#include "core/broker/zk/broker_id.h"

namespace kz::server {

Task<std::expected<BrokerIdentity, std::string>> agree_on_identity(BrokerZooKeeper& zookeeper, BrokerStorage& storage,
                                                                   broker::Registration& registration,
                                                                   const broker::KafkaConfig& config) {
  BrokerIdentity out;
  auto looking =
      zookeeper.ask<std::string>("/cluster/id", [&](auto done) { registration.find_cluster_id(std::move(done)); });
  const auto there = co_await looking;
  if (!there) co_return std::unexpected(there.error());
  // Data of a cluster that ZooKeeper does not know begins no other one there: brokers that still run would join it.
  const auto stored = storage.check_identity(there->empty() ? kNoClusterId : *there, config.broker_id);
  if (!stored) co_return std::unexpected(stored.error());
  auto making_paths =
      zookeeper.ask<void>("create top level nodes", [&](auto done) { registration.ensure_paths(std::move(done)); });
  const auto paths = co_await making_paths;
  if (!paths) co_return std::unexpected(paths.error());
  auto asking_cluster =
      zookeeper.ask<std::string>("/cluster/id", [&](auto done) { registration.cluster_id(std::move(done)); });
  const auto cluster = co_await asking_cluster;
  if (!cluster) co_return std::unexpected(cluster.error());
  out.cluster_id = *cluster;
  log::Logger("kafka.server.KafkaServer").info("Cluster ID = {}", out.cluster_id);

  const auto known = broker::known_broker_id(*stored, config);
  if (!known) co_return std::unexpected(known.error());
  if (*known) {
    out.id = **known;
    co_return out;
  }
  auto generating = zookeeper.ask<BrokerId>("/brokers/seqid", [&](auto done) {
    registration.generate_broker_id(config.reserved_broker_max_id, std::move(done));
  });
  const auto generated = co_await generating;
  if (!generated) co_return std::unexpected(generated.error());
  out.id = *generated;
  co_return out;
}

}  // namespace kz::server
