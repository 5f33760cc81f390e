#include "storage/kafka/names.h"

#include <fmt/format.h>

#include <charconv>

namespace kz::storage {

std::string segment_file_name(Offset base_offset, std::string_view suffix) {
  return fmt::format("{:020}{}", base_offset, suffix);
}

std::optional<Offset> offset_of_file(std::string_view name) {
  const std::string_view digits = name.substr(0, name.find('.'));
  Offset offset = 0;
  const auto r = std::from_chars(digits.data(), digits.data() + digits.size(), offset);
  if (digits.empty() || r.ec != std::errc{} || r.ptr != digits.data() + digits.size() || offset < 0)
    return std::nullopt;
  return offset;
}

std::string partition_directory(const TopicPartition& tp) { return fmt::format("{}-{}", tp.topic, tp.partition); }

std::optional<TopicPartition> parse_partition_directory(std::string_view name) {
  const size_t dash = name.rfind('-');
  if (dash == std::string_view::npos || dash == 0 || dash + 1 == name.size()) return std::nullopt;
  int32_t partition = 0;
  const auto r = std::from_chars(name.data() + dash + 1, name.data() + name.size(), partition);
  if (r.ec != std::errc{} || r.ptr != name.data() + name.size() || partition < 0) return std::nullopt;
  return TopicPartition{std::string(name.substr(0, dash)), partition};
}

std::string deleted_directory_name(const TopicPartition& tp, Rng& rng) {
  const std::string tail = fmt::format("-{}.{:016x}{:016x}{}", tp.partition, rng(), rng(), kDeleteDirectorySuffix);
  return tp.topic.substr(0, std::min(tp.topic.size(), kNameBytesMax - tail.size())) + tail;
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
