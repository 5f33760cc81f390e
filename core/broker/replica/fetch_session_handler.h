// The asking side of fetch sessions (KIP-227): a follower names only the partitions of which the leader does not know
// yet what it wants. Source: FetchSessionHandler.java @ 3.4.0.
// A value; belongs to one fetcher.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/kafka/message/fetch.h"
#include "core/ports/log.h"

namespace kz::broker {

class FetchSessionHandler {
 public:
  struct Want {
    kafka::Uuid topic_id;
    kafka::FetchRequest::FetchPartition ask;
  };
  // From now on part of what is asked for; replaces an earlier wish.
  void want(const TopicPartition& tp, const Want& want);
  void drop(const TopicPartition& tp);
  bool wants_any() const { return wanted_.size() > dropped_; }

  // The partitions and the session's part of the next request. Topics are named by both name and id; version 13 takes
  // the ids. by_id: the version that will be used; a session does not survive a change of it.
  void fill(kafka::FetchRequest& request, bool by_id);
  // What the leader made of it. False: the session is gone, and the next request names everything again.
  bool answered(const kafka::FetchResponse& response);
  // No answer came: what the leader knows is open.
  void lost() { epoch_ = 0; }

  // The name behind the id of an answer from version 13; empty when it was not asked for.
  const std::string& name_of(const kafka::Uuid& id) const;

 private:
  struct Entry {
    Want want;
    bool told = false;     // the session knows this wish
    bool known = false;    // the session has the partition
    bool dropped = false;  // to be forgotten by the session, and then here
  };
  struct IdHash {
    size_t operator()(const kafka::Uuid& id) const {
      return static_cast<size_t>(id.high) ^ (static_cast<size_t>(id.low) * 31);
    }
  };
  std::map<TopicPartition, Entry> wanted_;
  std::unordered_map<kafka::Uuid, std::string, IdHash> names_;
  std::vector<TopicPartition> news_;  // entries that the next request must name
  size_t dropped_ = 0;
  int32_t session_id_ = 0;
  int32_t epoch_ = 0;  // 0: a whole request, which may begin a session
  bool by_id_ = false;
};

}  // namespace kz::broker
