// Which partitions --topic, --partitions and --topic-partitions select. Source: GetOffsetShell.scala @ 3.4.0.
#pragma once
#include <expected>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/kafka/topics/topics.h"

namespace kz::cmd {

class PartitionFilter {
 public:
  // topic: a regular expression, all topics without it. partitions: "0,3", all of them when empty.
  static std::expected<PartitionFilter, ToolError> of_topic(const std::optional<std::string>& topic,
                                                            const std::string& partitions);
  // "t1:1,t2:0-3,t3,t4:5-,t5:-3,:0": one partition, a range without its end, all of them; without a topic of any topic.
  static std::expected<PartitionFilter, ToolError> of_list(const std::string& text);

  bool allows_topic(const std::string& topic) const;
  bool allows(const std::string& topic, int32_t partition) const;

 private:
  struct Rule {
    TopicFilter topic;
    std::set<int32_t> partitions{};  // empty: those of the range
    int32_t from = 0;
    int32_t to = std::numeric_limits<int32_t>::max();  // exclusive
  };
  static std::expected<Rule, ToolError> rule(const std::string& text);
  std::vector<Rule> rules_;
};

}  // namespace kz::cmd
