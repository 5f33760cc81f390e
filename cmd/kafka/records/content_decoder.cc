#include "cmd/kafka/records/content_decoder.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cmd/terminal/rows.h"
#include "core/kafka/internal_topics.h"

namespace kz::cmd {
namespace {

constexpr size_t kReportedProblemsMax = 10;

bool may_name_schema(const admin::ScannedRecord& record) {
  if (as_text(record.key).starts_with('\0') || as_text(record.value).starts_with('\0')) return true;
  if (record.header_count == 0) return false;
  kafka::HeaderIterator headers = record.header_iterator();
  for (kafka::HeaderView header; headers.next(header);) {
    if (header.key == schema::kKeySchemaHeader || header.key == schema::kValueSchemaHeader) return true;
  }
  return false;
}

}  // namespace

bool decodes_every_record(const Parsed& options, const std::vector<std::string>& topics) {
  return options.has("key-schema") || options.has("value-schema") || options.get("decode") == "protobuf" ||
         std::ranges::any_of(topics, kafka::is_internal_topic);
}

bool may_read_differently(const client::ConsumedRecord& consumed) {
  const auto record = admin::ScannedRecord::view_of(0, consumed);
  const auto has_escape = [](Bytes field) { return as_text(field).contains('\\'); };
  return may_name_schema(record) || has_escape(record.key) || has_escape(record.value) || has_escape(record.headers);
}

std::unexpected<ToolError> stopped_before(const admin::Record& record, const Failure& cause) {
  return std::unexpected(message_only_error(
      fmt::format("stopped before {}-{}@{}: {}", record.topic, record.partition, record.offset,
                  escape_to_one_line(cause.text())),
      "make the schema available, or start after this record; if the topic uses no schemas, add --decode none"));
}

std::expected<ContentDecoder, ToolError> ContentDecoder::open(Tool& tool, const std::vector<std::string>& topics,
                                                              ContentFilter filter, bool output_needs_json) {
  ContentDecoder decoder;
  decoder.command_ = tool.invocation.command->name;
  decoder.filter_ = std::move(filter);
  if (tool.options.get("decode") == "none" || (!output_needs_json && !decoder.has_filter())) return decoder;
  KZ_TRY(decoder.source_, SchemaSource::open(tool));
  schema::DecodeOptions& options = decoder.source_->decode_options();
  KZ_TRY(options.key_schema, decoder.source_->choose("key", topics.front()));
  KZ_TRY(options.value_schema, decoder.source_->choose("value", topics.front()));
  decoder.decodes_every_record_ = decodes_every_record(tool.options, topics);
  options.protobuf_by_number = tool.options.get("decode") == "protobuf";
  return decoder;
}

bool ContentDecoder::decodes(const admin::ScannedRecord& record) const {
  return source_ && (decodes_every_record_ || may_name_schema(record));
}

std::expected<const SelectedRecord*, ToolError> ContentDecoder::select(const std::string& topic,
                                                                       const admin::ScannedRecord& record) {
  if (current_.stored.topic != topic) current_.stored.topic = topic;
  current_.stored.assign(record);
  if (std::exchange(current_is_decoded_, decodes(record)) || current_is_decoded_)
    current_.decoded = current_is_decoded_ ? source_->decode(current_.stored) : schema::DecodedRecord();
  if (filter_.empty()) return &current_;
  const Fallible<FilterResult> result = filter_.accepts(current_);
  if (!result) return stopped_before(current_.stored, result.error());
  if (result->accepted) return &current_;
  if (result->undecided.empty()) {
    report_problem(current_);  // only its stored bytes were searched
  } else {
    leave_out("", current_.stored, result->undecided);
  }
  return nullptr;
}

void ContentDecoder::leave_out(std::string_view what, const admin::Record& record, const std::string& why) {
  if (left_out_.size() > kReportedProblemsMax) return;
  const std::string name = fmt::format("{}{}-{}@{}", what, record.topic, record.partition, record.offset);
  if (!left_out_.insert(name).second) return;  // --tail reads a record twice
  if (left_out_.size() > kReportedProblemsMax) {
    fmt::print(stderr, "kz {}: left out more records\n", command_);
  } else {
    fmt::print(stderr, "kz {}: left out {}: {}\n", command_, name, escape_to_one_line(why));
  }
}

void ContentDecoder::report_problem(const SelectedRecord& record) {
  if (reported_.size() > kReportedProblemsMax) return;
  std::string problem = record.decoded.problem();
  if (problem.empty() || std::ranges::count(reported_, problem) > 0) return;
  reported_.push_back(problem);
  const admin::Record& r = record.stored;
  if (reported_.size() > kReportedProblemsMax) {
    fmt::print(stderr, "kz {}: more records are not decoded; `kz consume -o text` shows the reason for each\n",
               command_);
  } else {
    fmt::print(stderr, "kz {}: {}-{}@{}: {}\n", command_, r.topic, r.partition, r.offset, escape_to_one_line(problem));
  }
}

}  // namespace kz::cmd
