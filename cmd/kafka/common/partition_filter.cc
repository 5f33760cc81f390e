#include "cmd/kafka/common/partition_filter.h"

#include <algorithm>

#include "cmd/tool/java_text.h"

namespace kz::cmd {
namespace {

// Parses TOPIC, TOPIC:N, TOPIC:N-, TOPIC:-N or TOPIC:N-N.
std::expected<admin::PartitionFilter::Rule, ToolError> parse_partition_rule(const std::string& text) {
  const size_t colon = std::min(text.find(':'), text.size());
  const std::string name = text.substr(0, colon);
  const std::string range = colon < text.size() ? text.substr(colon + 1) : "";
  if (range.find_first_not_of("0123456789-") != std::string::npos || std::count(range.begin(), range.end(), '-') > 1) {
    return std::unexpected(illegal_argument("Invalid rule specification: " + text,
                                            "a rule is TOPIC, TOPIC:3, TOPIC:0-3, TOPIC:5- or TOPIC:-3"));
  }
  KZ_TRY(auto topic, admin::TopicFilter::parse(name.empty() ? std::nullopt : std::optional(name)));
  admin::PartitionFilter::Rule rule{std::move(topic)};
  const size_t dash = range.find('-');
  const auto read = [](const std::string& digits, int32_t fallback) -> std::expected<int32_t, ToolError> {
    if (digits.empty()) return fallback;
    return java_int(digits);
  };
  KZ_TRY(const int32_t first, read(range.substr(0, dash), rule.from));
  if (dash == std::string::npos) {
    if (!range.empty()) rule.partitions.insert(first);
    return rule;
  }
  KZ_TRY(rule.to, read(range.substr(dash + 1), rule.to));
  rule.from = first;
  return rule;
}

}  // namespace

std::expected<admin::PartitionFilter, ToolError> parse_partition_filter(const std::optional<std::string>& topic,
                                                                        const std::string& partitions) {
  admin::PartitionFilter filter;
  admin::PartitionFilter::Rule& rule = filter.rules.emplace_back();
  KZ_TRY(rule.topic, admin::TopicFilter::parse(topic));
  if (partitions.empty()) return filter;
  for (const std::string& text : java_split(partitions)) {
    const auto partition = java_int(text);
    if (!partition) {
      return std::unexpected(illegal_argument(
          "--partitions expects a comma separated list of numeric partition ids, but received: " + partitions,
          "for example --partitions 0,3"));
    }
    rule.partitions.insert(*partition);
  }
  return filter;
}

std::expected<admin::PartitionFilter, ToolError> parse_partition_rules(const std::string& text) {
  admin::PartitionFilter filter;
  for (const std::string& part : java_split(text)) {
    KZ_TRY(auto rule, parse_partition_rule(part));
    filter.rules.push_back(std::move(rule));
  }
  return filter;
}

}  // namespace kz::cmd
