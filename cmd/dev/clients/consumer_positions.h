// ConsumerPositions infers from the requests of consumers whether they have a position in a partition.
//
// The coordinator knows which partitions a member was assigned. The member learns that later, and only then looks up
// where to start, by default at the end of the log. It skips every record that was written in between. Its first fetch
// of the partition proves that the lookup is over. It loses the position again when it rejoins its group without
// listing the partition as its own.
//
// A fetch names neither a group nor a member, so the client id is the only link to them. Thread-safe.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>

#include "cmd/dev/clients/request_summary.h"
#include "core/broker/broker.h"
#include "core/kafka/message/fetch.h"

namespace kz::dev {

class ConsumerPositions {
 public:
  // Any address that identifies a connection until on_closed().
  using ConnectionKey = const void*;

  // Call it before `broker` handles the request. `body` follows the header.
  void on_request(ConnectionKey key, const RequestSummary& request, Reader body, const broker::Broker& broker,
                  TimePoint now);
  // Call it when a fault rule applies to the request, which the client may then repeat.
  void on_fault(const RequestSummary& request);
  void on_closed(ConnectionKey key);

  // Call it when the response to a fetch makes the client look up these positions again.
  void forget(ConnectionKey key, const std::function<bool(const TopicPartition&)>& selects);

  // Returns the number of consumers with this client id that have fetched the partition since it was assigned.
  size_t consumers_with_position(const std::string& client_id, const TopicPartition& partition) const;
  // Whether one of them began to read after this client id had first joined the group. The others are not members.
  bool has_fetched_since_join(const std::string& group, const std::string& client_id,
                              const TopicPartition& partition) const;
  // Whether all fetches of the partition under this client id may belong to consumers outside any group. That needs a
  // connected client that has looked up a group without joining it, as librdkafka's do with assign(), or one that has
  // only just begun to fetch and may still do so.
  bool may_be_fetched_only_by_others(const std::string& group, const std::string& client_id,
                                     const TopicPartition& partition, TimePoint now) const;
  // Whether the partition is being fetched under this client id, and only with isolation.level=read_committed.
  bool reads_committed(const std::string& client_id, const TopicPartition& partition) const;
  // Whether the client has closed the member's connection to this coordinator, as it does when its process is killed.
  // The group keeps such a member until its session expires.
  bool has_disconnected(BrokerId coordinator, const std::string& member_id) const;
  // A connection that the broker closes says nothing about its client. Call the first before a fault closes one, and
  // the second after a broker has stopped.
  void on_dropped(ConnectionKey key);
  void on_broker_stopped(BrokerId broker);
  // The topics of the connection's last fetch, including those that an incremental request does not repeat (KIP-227).
  std::vector<std::string> fetched_topics(ConnectionKey key) const;

 private:
  using Partitions = std::set<TopicPartition>;
  // It holds only partitions that exist, so a client cannot grow it.
  struct Connection {
    std::string client_id;
    BrokerId broker = -1;
    std::string member_id;  // of its last request that named one
    Partitions last_fetch;
    Partitions fetched;  // since the client last gave them up
    bool read_committed = false;
    uint64_t reading_since = 0;   // `requests_` at its first fetch, or at its last ListOffsets after that
    uint64_t listed_offsets = 0;  // `requests_` at its last ListOffsets
    std::optional<TimePoint> first_fetch;
    std::string looked_up_group;  // of its last FindCoordinator
  };

  void on_fetch(Connection& connection, const kafka::FetchRequest& request, const broker::Broker& broker);
  void keep_only(const Partitions& owned, const std::string& client_id);
  // Counts the groups that connected clients with this id have looked up, but never joined.
  size_t groups_not_joined(const std::string& client_id) const;

  mutable std::mutex mutex_;
  uint64_t requests_ = 0;  // counts them, to order the events of different connections
  std::map<ConnectionKey, Connection> connections_;
  // Values of `requests_`, by group and client id. A later join proves nothing: a consumer can rejoin with a new member
  // id on a new connection, and still fetch on its old one.
  struct FirstJoin {
    uint64_t joined = 0;
    uint64_t fetched_offsets = 0;  // its first OffsetFetch after that, or 0
    TimePoint began_lookup{};      // its last SyncGroup, or the OffsetFetch that it needed after that
    bool needs_offsets = true;     // otherwise an OffsetFetch is only a query of the application
  };
  std::map<std::pair<std::string, std::string>, FirstJoin> first_joins_;
  std::deque<std::pair<BrokerId, std::string>> disconnected_;  // the most recent ones
};

}  // namespace kz::dev
