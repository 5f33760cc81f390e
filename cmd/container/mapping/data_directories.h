// Chooses the data directories among those of the images that kz replaces: the one that has data, or else one that is
// mounted, or else Confluent's. Data in two of them is an error. A user's mount overrides data in an anonymous volume.
#pragma once
#include "cmd/container/mapping/mapper.h"

namespace kz::cmd::container {

// The broker's directories, besides those in /kafka. The first is the default.
inline constexpr const char* kBrokerDirectories[] = {"/var/lib/kafka/data", "/bitnami/kafka/data",
                                                     "/tmp/kraft-combined-logs", "/tmp/kafka-logs"};
// ZooKeeper's dataDir and dataLogDir. The first pair is the default.
inline constexpr std::pair<const char*, const char*> kZooKeeperDirectories[] = {
    {"/var/lib/zookeeper/data", "/var/lib/zookeeper/log"},
    {"/data", "/datalog"},
    {"/bitnami/zookeeper/data", "/bitnami/zookeeper/data"},
    {"/opt/zookeeper-3.4.13/data", "/opt/zookeeper-3.4.13/data"},
    {"/opt/zookeeper-3.4.6/data", "/opt/zookeeper-3.4.6/data"},
    {"/zookeeper/data", "/zookeeper/txns"}};

// An empty file in a dataDir that also holds the transaction log, even if no transaction has been written yet.
inline constexpr const char* kSingleDirectoryMark = ".kz_holds_transaction_log";

// Sets log.dirs unless it or log.dir is set.
void choose_broker_directory(Mapper& mapper, Settings& config);

// Sets dataDir and dataLogDir. Values that are set already are the first candidate. With `binding`, they are the only
// one.
void choose_zookeeper_directories(Mapper& mapper, Settings& config, bool binding);

}  // namespace kz::cmd::container
