#include "cmd/server/kafka/fetcher_threads.h"

#include <fmt/format.h>

namespace kz::server {

FetcherThreads::FetcherThreads(broker::ReplicationConfig config, const net::ConnectorOptions& options,
                               broker::ReplicaManager& replicas, net::Reactor& first, uint64_t seed) {
  for (config.shard = 0; config.shard < config.shards; ++config.shard) {
    if (config.shard > 0) {
      own_reactors_.push_back(std::make_unique<net::Reactor>(fmt::format("{}-{}", first.name(), config.shard)));
      own_reactors_.back()->forbid_blocking();
      own_reactors_.back()->start_thread();
    }
    net::Reactor& reactor = config.shard == 0 ? first : *own_reactors_.back();
    Shard& shard = *shards_.emplace_back(std::make_unique<Shard>(Shard{reactor, Rng(seed + config.shard)}));
    reactor.run_sync([&] {
      shard.connector = std::make_unique<net::TcpConnector>(reactor, options);
      shard.manager =
          std::make_unique<broker::ReplicaFetcherManager>(config, replicas, *shard.connector, reactor, shard.rng);
    });
  }
}

void FetcherThreads::stop() {
  for (const auto& shard : shards_) {
    shard->reactor.run_sync([&] {
      shard->manager.reset();
      shard->connector.reset();
    });
  }
  for (const auto& reactor : own_reactors_) {
    reactor->stop();
    reactor->join();
  }
}

void FetcherThreads::set_tls(const net::TlsConfig& tls) {
  for (const auto& shard : shards_) {
    shard->reactor.post([&connector = shard->connector, tls] {
      if (connector) connector->set_tls(tls);
    });
  }
}

std::vector<net::Reactor*> FetcherThreads::reactors() const {
  std::vector<net::Reactor*> out;
  for (const auto& shard : shards_) out.push_back(&shard->reactor);
  return out;
}

}  // namespace kz::server
