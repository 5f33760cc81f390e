#include "cmd/server/kafka/broker_identity.h"

#include "core/broker/zk/broker_id.h"

namespace kz::server {

Task<Fallible<BrokerIdentity>> resolve_identity(BrokerZooKeeper& zookeeper, BrokerStorage& storage,
                                                broker::Registration& registration, const config::KafkaConfig& config) {
  BrokerIdentity out;
  auto finding_cluster_id =
      zookeeper.call<std::string>("/cluster/id", [&](auto done) { registration.find_cluster_id(std::move(done)); });
  KZ_CO_TRY(const auto existing_id, co_await finding_cluster_id);
  // Checked before anything is created. A broker with existing data must not start a new cluster in an empty ZooKeeper,
  // because brokers that are still running would join it.
  KZ_CO_TRY(const auto stored,
            storage.check_identity(existing_id.empty() ? kNoClusterId : existing_id, config.broker_id));
  auto creating_paths =
      zookeeper.call<void>("create top level nodes", [&](auto done) { registration.ensure_paths(std::move(done)); });
  KZ_CO_RETURN_IF_ERROR(co_await creating_paths);
  auto getting_cluster_id =
      zookeeper.call<std::string>("/cluster/id", [&](auto done) { registration.cluster_id(std::move(done)); });
  KZ_CO_TRY(out.cluster_id, co_await getting_cluster_id);
  log::Logger("kafka.server.KafkaServer").info("Cluster ID = {}", out.cluster_id);

  KZ_CO_TRY(const auto known, broker::known_broker_id(stored, config));
  if (known) {
    out.id = *known;
    co_return out;
  }
  auto generating = zookeeper.call<BrokerId>("/brokers/seqid", [&](auto done) {
    registration.generate_broker_id(config.reserved_broker_max_id, std::move(done));
  });
  KZ_CO_TRY(out.id, co_await generating);
  if (out.id - 1 > config.reserved_broker_max_id) {
    log::Logger("kafka.server.KafkaServer")
        .info(
            "Generated broker.id={}, because the log directories are new. If this broker replaces one that has lost "
            "its disk or volume, partitions without another replica stay offline. To take its place, start again on "
            "empty log directories, with its broker.id (see `kz status`) and broker.id.generation.enable=false",
            out.id);
  }
  co_return out;
}

}  // namespace kz::server
