#include "cmd/container/mapping/topic_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "cmd/container/mapping/plan.h"
#include "core/text/text.h"

namespace kz::cmd::container {
namespace {

std::string yaml_scalar(std::string_view text) {
  text = trim(text);
  const bool quoted = text.size() >= 2 && text.front() == text.back() && (text.front() == '"' || text.front() == '\'');
  return std::string(quoted ? text.substr(1, text.size() - 2) : text);
}

// Returns whether the field is valid.
bool set_topic_field(admin::NewTopic& topic, const std::string& key, const std::string& value) {
  const int32_t count = parse_count(value).value_or(0);
  if (key == "name") {
    topic.name = value;
  } else if (key == "partitions" && count > 0) {
    topic.partitions = count;
  } else if (key == "replicationFactor" && count > 0 && count <= INT16_MAX) {
    topic.replication_factor = static_cast<int16_t>(count);
  } else {
    return key == "config" && (value.empty() || value == "{}");
  }
  return true;
}

}  // namespace

Fallible<std::vector<admin::NewTopic>> parse_topic_file(std::string_view text) {
  std::vector<admin::NewTopic> topics;
  size_t config_column = std::string_view::npos;  // of the "config" key, while its entries follow
  for (int number = 1; !text.empty(); ++number) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    line = line.substr(0, line.find(" #"));
    const std::string_view content = trim(line);
    if (content.empty() || content.starts_with('#') || content == "---" || content == "topics:") continue;
    if (content.starts_with('-')) {
      topics.emplace_back();
      config_column = std::string_view::npos;
      if (content == "-") continue;
    }
    const size_t column = line.find_first_not_of(" -"), colon = line.find(':');
    const auto invalid = failure(fmt::format(
        "line {}: expected name, partitions, replicationFactor or config of a list item, one per line", number));
    if (topics.empty() || colon == std::string_view::npos) return invalid;
    const std::string key = yaml_scalar(line.substr(column, colon - column)),
                      value = yaml_scalar(line.substr(colon + 1));
    if (config_column != std::string_view::npos && column > config_column) {
      topics.back().configs.emplace_back(key, value);
      continue;
    }
    if (!set_topic_field(topics.back(), key, value)) return invalid;
    config_column = key == "config" ? column : std::string_view::npos;
  }
  if (std::ranges::any_of(topics, [](const admin::NewTopic& topic) { return topic.name.empty(); })) {
    return failure("a topic has no name");
  }
  return topics;
}

}  // namespace kz::cmd::container
