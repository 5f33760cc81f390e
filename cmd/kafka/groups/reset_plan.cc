#include "cmd/kafka/groups/reset_plan.h"

#include <algorithm>
#include <map>
#include <optional>
#include <sstream>

#include "cmd/kafka/groups/java_time.h"
#include "cmd/process/wall_clock.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

// Jackson's CsvEncoder quotes a value that is longer than this or contains a character up to ',' in ASCII order.
constexpr size_t kUnquotedMax = 24;

std::string csv_text(const std::string& value) {
  const bool plain = value.size() <= kUnquotedMax && std::none_of(value.begin(), value.end(), [](char c) {
                       return static_cast<unsigned char>(c) <= ',';
                     });
  if (plain) return value;
  std::string out = "\"";
  for (const char c : value) out += c == '"' ? std::string("\"\"") : std::string(1, c);
  return out + "\"";
}

// Returns nullopt if a quote is not closed, or if text follows the closing quote. Ignores one trailing comma, like
// Jackson's CsvParser.
std::optional<std::vector<std::string>> csv_fields(std::string_view line) {
  std::vector<std::string> fields(1);
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] == ',') {
      fields.emplace_back();
    } else if (line[i] == '"' && fields.back().empty()) {
      for (++i; i < line.size() && (line[i] != '"' || (i + 1 < line.size() && line[i + 1] == '"')); ++i) {
        if (line[i] == '"') ++i;
        fields.back() += line[i];
      }
      if (i == line.size() || (i + 1 < line.size() && line[i + 1] != ',')) return std::nullopt;
    } else {
      fields.back() += line[i];
    }
  }
  if (trim(line).ends_with(',')) fields.pop_back();
  return fields;
}

struct PlanLine {
  std::string group;
  TopicPartition partition;
  int64_t offset = 0;
};

// Pass an empty `group` if the line has a GROUP column.
std::optional<PlanLine> plan_line(std::string_view line, const std::string& group) {
  auto fields = csv_fields(line);
  if (fields && !group.empty()) fields->insert(fields->begin(), group);
  if (!fields || fields->size() != 4) return std::nullopt;
  const auto partition = parse_java_integer<int32_t>(trim((*fields)[2]));
  const auto offset = parse_java_integer<int64_t>(trim((*fields)[3]));
  if (!partition || !offset) return std::nullopt;
  // Only a group's id can contain spaces.
  return PlanLine{(*fields)[0], {std::string(trim((*fields)[1])), *partition}, *offset};
}

}  // namespace

std::string csv_of(const ResetPlan& plan, bool with_group) {
  std::string out;
  for (const auto& [group, offsets] : plan) {
    for (const auto& [tp, offset] : offsets) {
      if (with_group) out += csv_text(group) + ",";
      out += csv_text(tp.topic) + "," + std::to_string(tp.partition) + "," + std::to_string(offset) + "\n";
    }
  }
  return out;
}

std::expected<ResetPlan, ToolError> read_reset_plan(const std::string& text, const std::string& group) {
  std::vector<std::string> lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) {
    if (line.ends_with('\r')) line.pop_back();
    lines.push_back(std::move(line));
  }
  while (!lines.empty() && lines.back().empty()) lines.pop_back();
  // With a single group, the first line determines whether the file has a GROUP column.
  const auto first = csv_fields(lines.empty() ? "" : lines[0]);
  const std::string implied = first && first->size() == 4 ? "" : group;
  ResetPlan plan;
  std::map<std::string, std::map<TopicPartition, size_t>>
      indexes;  // a later line for a partition overrides an earlier one
  for (size_t i = 0; i < lines.size(); ++i) {
    auto line = plan_line(lines[i], implied);
    if (!line) {
      return std::unexpected(
          ToolError("com.fasterxml.jackson.databind.exc.MismatchedInputException",
                    "line " + std::to_string(i + 1) + " of the reset plan is not " +
                        (implied.empty() ? "GROUP,TOPIC,PARTITION,OFFSET: " : "TOPIC,PARTITION,OFFSET: ") + lines[i],
                    "`--reset-offsets --export` writes a file in this format"));
    }
    admin::GroupOffsets& offsets = plan[line->group];
    const auto [index, inserted] = indexes[line->group].emplace(line->partition, offsets.size());
    if (inserted) {
      offsets.emplace_back(std::move(line->partition), line->offset);
    } else {
      offsets[index->second].second = line->offset;
    }
  }
  return plan;
}

std::expected<int64_t, ToolError> reset_time(const Parsed& options) {
  if (options.has("to-datetime")) return java_date_time(options.get("to-datetime"));
  const auto duration_ms = java_duration(options.get("by-duration"));
  if (!duration_ms) return duration_ms;
  return wall_ms() - *duration_ms;
}

}  // namespace kz::cmd
