// ContentDecoder turns the keys and values that kz consume reads into JSON, and applies the filters that look at their
// content. Its methods may block to fetch a schema; call them on the tool's thread.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/kafka/records/schema_source.h"
#include "cmd/schemas/content_filter.h"

namespace kz::cmd {

// Whether the options or the topics make it decode records that name no schema.
bool decodes_every_record(const Parsed& options, const std::vector<std::string>& topics);
// Whether a search in the stored bytes does not suffice: the record names a schema, or may have an escape of JSON.
bool may_read_differently(const client::ConsumedRecord& record);

// The error that ends kz consume before a record whose schema it needs.
std::unexpected<ToolError> stopped_before(const admin::Record& record, const Failure& cause);

class ContentDecoder {
 public:
  // Applies the options --decode, --key-schema and so on. Unless `output_needs_json` is set, it decodes only for the
  // filter. The first topic gives the subject for a schema "latest".
  static std::expected<ContentDecoder, ToolError> open(Tool& tool, const std::vector<std::string>& topics,
                                                       ContentFilter filter, bool output_needs_json);

  bool has_filter() const { return !filter_.empty(); }
  // Whether select() would return the record as it is.
  bool passes_unchanged(const admin::ScannedRecord& record) const { return filter_.empty() && !decodes(record); }
  // Returns null if the filter rejects the record. The result is valid until the next call. Fails only if the filter
  // needs a schema that was not obtained.
  std::expected<const SelectedRecord*, ToolError> select(const std::string& topic, const admin::ScannedRecord& record);
  // Prints the record's problem to standard error. Only the first few distinct problems are printed.
  void report_problem(const SelectedRecord& record);
  // Names a record, or the part of it that `what` starts to describe, as missing from the output.
  void leave_out(std::string_view what, const admin::Record& record, const std::string& why);
  bool has_left_out() const { return !left_out_.empty(); }

 private:
  bool decodes(const admin::ScannedRecord& record) const;

  std::optional<SchemaSource> source_;  // absent if nothing is decoded
  std::string_view command_;            // for messages
  ContentFilter filter_;
  bool decodes_every_record_ = false;
  SelectedRecord current_;
  bool current_is_decoded_ = false;
  std::vector<std::string> reported_;
  std::set<std::string> left_out_;  // the first few
};

}  // namespace kz::cmd
