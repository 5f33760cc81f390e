#include "storage/kafka/names.h"

#include <fmt/format.h>

#include "core/text/number.h"

namespace kz::storage {

std::string segment_file_name(Offset base_offset, std::string_view suffix) {
  return fmt::format("{:020}{}", base_offset, suffix);
}

std::optional<Offset> offset_of_file(std::string_view name) {
  return parse_integer_in<Offset>(name.substr(0, name.find('.')), 0);
}

std::optional<Offset> parse_segment_file_name(std::string_view name, std::string_view suffix) {
  const auto base = name.ends_with(suffix) ? offset_of_file(name) : std::nullopt;
  return base && name == segment_file_name(*base, suffix) ? base : std::nullopt;
}

std::string partition_directory(const TopicPartition& tp) { return fmt::format("{}-{}", tp.topic, tp.partition); }

std::optional<TopicPartition> parse_partition_directory(std::string_view name) {
  const size_t dash = name.rfind('-');
  if (dash == std::string_view::npos || dash == 0) return std::nullopt;
  if (name.contains('@')) return std::nullopt;  // no topic has it in its name; see kept_set_aside.h
  const auto partition = parse_integer_in<int32_t>(name.substr(dash + 1), 0);
  if (!partition) return std::nullopt;
  return TopicPartition{std::string(name.substr(0, dash)), *partition};
}

std::string deleted_directory_name(const TopicPartition& tp, Rng& rng) {
  const std::string tail = fmt::format("-{}.{:016x}{:016x}{}", tp.partition, rng(), rng(), kDeleteDirectorySuffix);
  return tp.topic.substr(0, std::min(tp.topic.size(), kNameBytesMax - tail.size())) + tail;
}

std::optional<TopicPartition> parse_deleted_directory(std::string_view name) {
  const size_t dot = name.rfind('.');
  if (!name.ends_with(kDeleteDirectorySuffix) || dot == std::string_view::npos) return std::nullopt;
  return parse_partition_directory(name.substr(0, dot));
}

std::string future_directory_name(const TopicPartition& tp, Rng& rng) {
  return fmt::format("{}.{:016x}{:016x}{}", partition_directory(tp), rng(), rng(), kFutureDirectorySuffix);
}

std::optional<TopicPartition> parse_future_directory(std::string_view name) {
  if (!name.ends_with(kFutureDirectorySuffix)) return std::nullopt;
  const size_t dot = name.rfind('.');
  return dot == std::string_view::npos ? std::nullopt : parse_partition_directory(name.substr(0, dot));
}

}  // namespace kz::storage
