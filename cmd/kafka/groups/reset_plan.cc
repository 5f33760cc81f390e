#include "cmd/kafka/groups/reset_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "cmd/kafka/groups/java_time.h"
#include "cmd/process/wall_clock.h"
#include "core/text/join.h"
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

// Pass an empty `group` if the line has a GROUP column. The failure is the cause and its remedy.
Fallible<PlanLine> plan_line(std::string_view line, const std::string& group) {
  auto fields = csv_fields(line);
  const size_t columns = group.empty() ? 4 : 3;
  if (!fields || fields->size() != columns) {
    if (line.contains(';') || line.contains('\t')) return failure("the fields must be separated by commas");
    if (!fields) return failure("a quoted field does not end with a quote before the next comma");
    if (fields->size() == 3) return failure("the line has no group", "add it, or select one group with --group");
    return failure(fmt::format("the number of fields is {} instead of {}", fields->size(), columns));
  }
  if (!group.empty()) fields->insert(fields->begin(), group);
  const auto partition = parse_java_integer<int32_t>(trim((*fields)[2]));
  const auto offset = parse_java_integer<int64_t>(trim((*fields)[3]));
  if (!partition && !offset)
    return failure("the partition and the offset are not integers", "if the line is a header, remove it");
  if (!partition || !offset) {
    return failure(
        fmt::format("the {} '{}' is not an integer", partition ? "offset" : "partition", (*fields)[partition ? 3 : 2]),
        "write all of its digits, without separators");
  }
  // Only a group's id can contain spaces.
  return PlanLine{(*fields)[0], {std::string(trim((*fields)[1])), *partition}, *offset};
}

// Removes the first line from `text`, and returns it without its ending.
std::string_view take_csv_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<size_t>(text.size(), 1));
  return line;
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
  constexpr size_t kLineBytesMax = 64 << 10, kShownBytesMax = 300;
  struct Seen {
    size_t index, line;
  };
  std::map<std::string, std::map<TopicPartition, Seen>> seen;
  std::optional<std::string> implied;
  ResetPlan plan;
  std::string_view rest = text;
  for (size_t number = 1; !rest.empty(); ++number) {
    const std::string_view row = take_csv_line(rest);
    if (row.find_first_not_of(" \t,") == std::string_view::npos) continue;  // a spreadsheet's empty row has commas
    Fallible<PlanLine> line = failure(fmt::format("the line is longer than the limit of {} KiB", kLineBytesMax >> 10));
    if (row.size() <= kLineBytesMax) {
      // With a single group, the first line determines whether the file has a GROUP column.
      if (!implied) implied = csv_fields(row).value_or(std::vector<std::string>()).size() == 4 ? "" : group;
      line = plan_line(row, *implied);
    }
    if (!line) {
      return std::unexpected(
          ToolError("com.fasterxml.jackson.databind.exc.MismatchedInputException",
                    fmt::format("line {} of the reset plan is not {}TOPIC,PARTITION,OFFSET: {}", number,
                                implied.value_or(group).empty() ? "GROUP," : "", row.substr(0, kShownBytesMax)),
                    line.error().text() + "; `--reset-offsets --export` writes a file in this format"));
    }
    admin::GroupOffsets& offsets = plan[line->group];
    const auto [entry, inserted] = seen[line->group].emplace(line->partition, Seen{offsets.size(), number});
    if (inserted) offsets.emplace_back(line->partition, line->offset);
    const size_t earlier = std::exchange(entry->second.line, number);
    if (std::exchange(offsets[entry->second.index].second, line->offset) != line->offset) {
      hint(fmt::format("line {} of the reset plan is ignored, because line {} sets {} again", earlier, number,
                       line->partition.text()));
    }
  }
  if (!group.empty()) hint_at_unselected_groups(plan, {{group, client::kNoNode}});
  return plan;
}

void hint_at_unselected_groups(const ResetPlan& plan, const admin::GroupSet& selected) {
  std::string others;
  for (const auto& [group, offsets] : plan) {
    if (!selected.contains(group)) append_separated(others, ", ", "'" + group + "'");
  }
  if (!others.empty())
    hint("the reset plan's lines for these groups are ignored, because they are not selected: " + others);
}

std::expected<int64_t, ToolError> reset_time(const Parsed& options) {
  if (options.has("to-datetime")) return java_date_time(options.get("to-datetime"));
  const auto duration_ms = java_duration(options.get("by-duration"));
  if (!duration_ms) return duration_ms;
  return wall_ms() - *duration_ms;
}

}  // namespace kz::cmd
