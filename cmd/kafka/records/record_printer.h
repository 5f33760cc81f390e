// RecordPrinter writes records in the output formats of `kz consume`. Not thread-safe.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/kafka/records/content_decoder.h"
#include "cmd/kafka/records/record_format.h"
#include "cmd/terminal/output.h"
#include "cmd/terminal/rows.h"

namespace kz::cmd {

inline constexpr const char* kRecordFormatNames = "text|value|json|jsonl";

class RecordPrinter {
 public:
  // `format` is one of kRecordFormatNames. "" selects text on a terminal, and value otherwise.
  RecordPrinter(Output& out, std::string_view format, bool show_topic = false);
  void use_format_string(std::vector<FormatPart> parts);
  // Prints these fields of each record, separated by tabs. In the text format they replace the value.
  void use_fields(const std::vector<schema::FieldPath>& fields);

  // The JSON formats are exact copies. The others show the decoded key and value.
  bool shows_decoded() const { return style_ != Style::kJson && style_ != Style::kJsonLines; }
  void print(const SelectedRecord& shown);
  // Decodes the record, and prints it unless the decoder's filter rejects it. Fails, and prints nothing, if the filter
  // or a selected field needs a schema that was not obtained.
  Done print_if_selected(ContentDecoder& decoder, const std::string& topic, const admin::ScannedRecord& record);
  // Call after the last record, unless reading failed. Closes the array of the json format.
  void finish();
  int64_t count() const { return count_; }

 private:
  enum class Style : uint8_t { kText, kValue, kJson, kJsonLines, kFormatString };
  void print(const SelectedRecord& shown, schema::RecordFields& json);
  bool shows_bytes_of_outage(const schema::DecodedRecord& decoded) const;
  void print_text(const SelectedRecord& shown, schema::RecordFields& json);
  void print_json(const admin::Record& record);
  void put(Tone tone, std::string_view text) { colored_ ? put_toned(out_, tone, text) : out_.put(text); }
  void put_field(Tone tone, const std::optional<std::string>& field);
  void append_sequence(const FormatPart& part, const SelectedRecord& shown, schema::RecordFields& json);
  void append_time(int64_t timestamp_ms);
  std::string columns(schema::RecordFields& json) const;

  Output& out_;
  const bool colored_ = use_color();
  Style style_ = Style::kValue;
  bool show_topic_;
  std::vector<FormatPart> format_;
  std::vector<schema::FieldPath> fields_;  // of the columns or of the format string
  int64_t count_ = 0;
  std::string line_;     // reused for each record
  int64_t second_ = -1;  // since the epoch
  std::string second_text_;
};

}  // namespace kz::cmd
