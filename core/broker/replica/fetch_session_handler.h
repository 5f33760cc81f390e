// The follower side of incremental fetch sessions (KIP-227). A request lists only the partitions whose fetch parameters
// changed since the previous request. Source: FetchSessionHandler.java @ 3.4.0.
// Not thread-safe; owned by one ReplicaFetcher.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/kafka/message/fetch.h"
#include "core/ports/log.h"

namespace kz::broker {

class FetchSessionHandler {
 public:
  struct PartitionFetch {
    kafka::Uuid topic_id;
    kafka::FetchRequest::FetchPartition params;
  };
  // Includes the partition in future fetches, replacing its previous parameters.
  void add_partition(const TopicPartition& tp, const PartitionFetch& fetch);
  // Changes that one parameter, if the partition is being fetched.
  void set_log_start_offset(const TopicPartition& tp, Offset offset);
  void remove_partition(const TopicPartition& tp);
  bool has_partitions() const { return partitions_.size() > removed_count_; }
  bool has_all_topic_ids() const { return without_id_.empty(); }

  // Sets the partitions and session fields of the next request. Each topic gets both its name and its id. by_id: the
  // request will use version 13 or later, which sends the ids. Changing by_id starts a new session.
  void build_request(kafka::FetchRequest& request, bool by_id);
  // Advances the session. Returns false after a top-level error; the next request is then a full fetch.
  bool handle_response(const kafka::FetchResponse& response);
  // Call when no response arrived. The leader's session state is unknown, so the next request is a full fetch.
  void handle_error() { epoch_ = 0; }

  // Maps a topic id in a response (version 13 and later) to its name. Returns "" for an id that was never requested.
  const std::string& name_of(const kafka::Uuid& id) const;

 private:
  struct Entry {
    PartitionFetch fetch;
    uint64_t order = 0;       // in a full request; grows when the fetch offset advances
    bool sent = false;        // the leader has received the current parameters
    bool in_session = false;  // the leader's session contains the partition
    bool removed = false;     // erased after a request has listed it as forgotten
  };
  struct IdHash {
    size_t operator()(const kafka::Uuid& id) const {
      return static_cast<size_t>(id.high) ^ (static_cast<size_t>(id.low) * 31);
    }
  };
  std::map<TopicPartition, Entry> partitions_;
  std::unordered_map<kafka::Uuid, std::string, IdHash> names_;
  std::vector<TopicPartition> changed_;  // partitions that the next request must list
  std::set<TopicPartition> without_id_;
  size_t removed_count_ = 0;
  uint64_t last_order_ = 0;
  int32_t session_id_ = 0;
  int32_t epoch_ = 0;  // 0: the next request is a full fetch, which may create a session
  bool by_id_ = false;
};

}  // namespace kz::broker
