// MirrorRetention finds records that the target's retention would delete although the source keeps them. Blocks while
// it reads the settings of a topic, which it does once, and only if the topic has an old record. Not thread-safe.
#pragma once
#include <map>
#include <string>
#include <utility>

#include "core/admin/import_checks.h"
#include "core/base/failure.h"
#include "core/client/consumer/record_reader.h"
#include "core/client/kafka_client.h"
#include "net/connector.h"

namespace kz::cmd {

class MirrorRetention {
 public:
  struct Cluster {
    net::ConnectorOptions connector;
    client::KafkaClientConfig client;
  };
  MirrorRetention(Cluster source, Cluster target) : source_(std::move(source)), target_(std::move(target)) {}

  // Fails once for each topic. It judges each batch by its header, and succeeds if the target's settings cannot be
  // read.
  Fallible<void> check(const client::FetchedChunk& chunk);

 private:
  struct Topic {
    admin::TimestampRetention source, target;
  };

  const Cluster source_, target_;
  std::map<std::string, Topic> topics_;
};

}  // namespace kz::cmd
