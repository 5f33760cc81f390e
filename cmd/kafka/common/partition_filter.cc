#include "cmd/kafka/common/partition_filter.h"

#include <algorithm>

#include "cmd/kafka/common/java_text.h"

namespace kz::cmd {

std::expected<PartitionFilter, ToolError> PartitionFilter::of_topic(const std::optional<std::string>& topic,
                                                                    const std::string& partitions) {
  auto filter = TopicFilter::parse(topic);
  if (!filter) return std::unexpected(filter.error());
  PartitionFilter out;
  Rule& rule = out.rules_.emplace_back(Rule{std::move(*filter)});
  if (partitions.empty()) return out;
  for (const std::string& text : java_split(partitions)) {
    const auto partition = java_int(text);
    if (!partition) {
      return std::unexpected(illegal_argument(
          "--partitions expects a comma separated list of numeric partition ids, but received: " + partitions,
          "for example --partitions 0,3"));
    }
    rule.partitions.insert(*partition);
  }
  return out;
}

std::expected<PartitionFilter, ToolError> PartitionFilter::of_list(const std::string& text) {
  PartitionFilter out;
  for (const std::string& part : java_split(text)) {
    auto parsed = rule(part);
    if (!parsed) return std::unexpected(parsed.error());
    out.rules_.push_back(std::move(*parsed));
  }
  return out;
}

// TOPIC, TOPIC:N, TOPIC:N-, TOPIC:-N or TOPIC:N-N.
std::expected<PartitionFilter::Rule, ToolError> PartitionFilter::rule(const std::string& text) {
  const size_t colon = std::min(text.find(':'), text.size());
  const std::string name = text.substr(0, colon);
  const std::string range = colon < text.size() ? text.substr(colon + 1) : "";
  if (range.find_first_not_of("0123456789-") != std::string::npos || std::count(range.begin(), range.end(), '-') > 1) {
    return std::unexpected(illegal_argument("Invalid rule specification: " + text,
                                            "a rule is TOPIC, TOPIC:3, TOPIC:0-3, TOPIC:5- or TOPIC:-3"));
  }
  auto topic = TopicFilter::parse(name.empty() ? std::nullopt : std::optional(name));
  if (!topic) return std::unexpected(topic.error());
  Rule out{std::move(*topic)};
  const size_t dash = range.find('-');
  const auto read = [](const std::string& digits, int32_t absent) -> std::expected<int32_t, ToolError> {
    if (digits.empty()) return absent;
    return java_int(digits);
  };
  const auto first = read(range.substr(0, dash), out.from);
  if (!first) return std::unexpected(first.error());
  if (dash == std::string::npos) {
    if (!range.empty()) out.partitions.insert(*first);
    return out;
  }
  const auto last = read(range.substr(dash + 1), out.to);
  if (!last) return std::unexpected(last.error());
  out.from = *first;
  out.to = *last;
  return out;
}

bool PartitionFilter::allows_topic(const std::string& topic) const {
  return std::any_of(rules_.begin(), rules_.end(), [&](const Rule& r) { return r.topic.allows(topic, false); });
}

bool PartitionFilter::allows(const std::string& topic, int32_t partition) const {
  return std::any_of(rules_.begin(), rules_.end(), [&](const Rule& r) {
    const bool in = r.partitions.empty() ? partition >= r.from && partition < r.to : r.partitions.contains(partition);
    return in && r.topic.allows(topic, false);
  });
}

}  // namespace kz::cmd
