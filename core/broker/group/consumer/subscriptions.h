// Subscriptions: the topics that the members of one group subscribe to, by name or by regular expression.
// Not thread-safe; the group's lock protects it.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/broker/coordinator_runtime/client_budget.h"
#include "core/broker/group/consumer/member.h"
#include "core/broker/group/consumer/regex_resolver.h"
#include "core/broker/metadata_image.h"

namespace kz::broker {

// The memory that a group needs to hold a list of subscribed topics.
size_t subscribed_topics_bytes(const std::vector<std::string>& topics);

class Subscriptions {
 public:
  void add(const ConsumerMetadata& member);
  // Returns true if the member was the last one with its regular expression.
  bool remove(const ConsumerMetadata& member);

  size_t size() const { return topics_.size(); }  // the number of topics, including those that do not exist
  // What size() would be if a member replaced its topic names `before` by `after`. Both are sorted and distinct.
  size_t size_after(const std::vector<std::string>& before, const std::vector<std::string>& after) const;
  bool contains(const std::string& topic) const { return topics_.contains(topic); }
  bool member_subscribes(const ConsumerMetadata& member, const std::string& topic) const;
  // The subscribed topics that exist and have an id, sorted by name.
  std::vector<const TopicInfo*> existing_topics(const MetadataImage& image) const;

  // Looks the topics up again if they may have changed. Returns false, and does nothing, if it has seen a newer image.
  bool refresh(const MetadataImage& image);
  // A hash of the ids and partition counts of the subscribed topics. nullopt before the first refresh().
  std::optional<int64_t> metadata_hash() const;

  // ---- regular expressions ----
  bool has_regex(const std::string& regex) const { return regexes_.contains(regex); }
  const std::vector<std::string>& matching_topics(const std::string& regex) const;  // sorted
  // Returns true if the caller must resolve the expression. Further callers then get false for a while.
  bool begin_resolution(const std::string& regex, RegexInputVersion version, TimePoint now, Duration age_max);
  // Stores the result unless the expression is unused, a newer result is known, or `budget` is exhausted. Returns true
  // if the expression's topics changed. `budget` is null for a result from the log.
  bool set_resolution(const ResolvedRegex& resolved, TimePoint now, ClientBudget* budget,
                      const ClientName& client = nullptr);
  // Charges the results from the log.
  void charge_restored(ClientBudget& budget);

 private:
  struct Topic {
    size_t references = 0;  // from members and regular expressions
    uint64_t hash = 0;      // 0 if the topic does not exist
  };
  struct Regex {
    size_t members = 0;
    std::vector<std::string> topics;
    ClientBudget::Reservation memory;
    std::optional<RegexInputVersion> version;  // nullopt if never resolved
    TimePoint attempted;                       // when a resolution last began or ended
  };
  void add_topics(const std::vector<std::string>& names);
  void remove_topics(const std::vector<std::string>& names);

  std::map<std::string, Topic> topics_;
  std::map<std::string, Regex> regexes_;
  uint64_t hash_ = 0;                       // the sum of the topics' hashes
  std::optional<uint64_t> topics_version_;  // of the last refresh
  bool has_new_topics_ = false;
};

}  // namespace kz::broker
