#include "cmd/kafka/records/content_decoder.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cmd/terminal/rows.h"

namespace kz::cmd {
namespace {

constexpr size_t kReportedProblemsMax = 10;

}  // namespace

admin::RecordCondition or_needs_decoding(admin::RecordCondition condition) {
  using Match = admin::RecordCondition::Match;
  std::string regex = fmt::format(R"(\\|\A\x00|\A{}|\A{}|)", schema::kKeySchemaHeader, schema::kValueSchemaHeader);
  for (const char c : condition.text) {
    if (condition.match != Match::kRegex && std::string_view(R"(\.+*?()|[]{}^$)").contains(c)) regex += '\\';
    regex += c;
  }
  return {admin::RecordCondition::Field::kAny, Match::kRegex, std::move(regex), condition.ignore_case};
}

std::unexpected<ToolError> stopped_before(const admin::Record& record, const Failure& cause) {
  return std::unexpected(message_only_error(
      fmt::format("stopped before {}-{}@{}: {}", record.topic, record.partition, record.offset,
                  escape_to_one_line(cause.text())),
      "make the schema available, or start after this record; if the topic uses no schemas, add --decode none"));
}

std::expected<ContentDecoder, ToolError> ContentDecoder::open(Tool& tool, const std::string& topic,
                                                              ContentFilter filter, bool output_needs_json) {
  ContentDecoder decoder;
  decoder.filter_ = std::move(filter);
  if (tool.options.get("decode") == "none" || (!output_needs_json && !decoder.has_filter())) return decoder;
  KZ_TRY(decoder.source_, SchemaSource::open(tool));
  schema::DecodeOptions& options = decoder.source_->decode_options();
  KZ_TRY(options.key_schema, decoder.source_->choose("key", topic));
  KZ_TRY(options.value_schema, decoder.source_->choose("value", topic));
  options.protobuf_by_number = tool.options.get("decode") == "protobuf";
  return decoder;
}

std::expected<std::optional<SelectedRecord>, ToolError> ContentDecoder::select(admin::Record record) {
  SelectedRecord shown{std::move(record)};
  if (source_) shown.decoded = source_->decode(shown.stored);
  const Fallible<FilterResult> result = filter_.accepts(shown);
  if (!result) return stopped_before(shown.stored, result.error());
  if (result->accepted) return shown;
  if (result->undecided.empty()) {
    report_problem(shown);  // only its stored bytes were searched
  } else {
    leave_out("", shown.stored, result->undecided);
  }
  return std::nullopt;
}

void ContentDecoder::leave_out(std::string_view what, const admin::Record& record, const std::string& why) {
  if (left_out_.size() > kReportedProblemsMax) return;
  const std::string name = fmt::format("{}{}-{}@{}", what, record.topic, record.partition, record.offset);
  if (!left_out_.insert(name).second) return;  // --tail reads a record twice
  if (left_out_.size() > kReportedProblemsMax) {
    std::fputs("kz consume: left out more records\n", stderr);
  } else {
    fmt::print(stderr, "kz consume: left out {}: {}\n", name, escape_to_one_line(why));
  }
}

void ContentDecoder::report_problem(const SelectedRecord& record) {
  if (reported_.size() > kReportedProblemsMax) return;
  std::string problem = record.decoded.problem();
  if (problem.empty() || std::ranges::count(reported_, problem) > 0) return;
  reported_.push_back(problem);
  const admin::Record& r = record.stored;
  if (reported_.size() > kReportedProblemsMax) {
    std::fputs("kz consume: more records are not decoded; -o text shows the reason for each\n", stderr);
  } else {
    fmt::print(stderr, "kz consume: {}-{}@{}: {}\n", r.topic, r.partition, r.offset, escape_to_one_line(problem));
  }
}

}  // namespace kz::cmd
