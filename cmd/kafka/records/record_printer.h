// RecordPrinter writes records in the output formats of `kz consume`. Not thread-safe.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/kafka/records/content_decoder.h"
#include "cmd/terminal/output.h"
#include "core/base/failure.h"

namespace kz::cmd {

inline constexpr const char* kRecordFormatNames = "text|value|json|jsonl";

// Fails with the first invalid % or \ sequence in a format string.
Fallible<void> check_format_string(std::string_view format_string);

class RecordPrinter {
 public:
  // `format` is one of kRecordFormatNames. "" selects text on a terminal, and value otherwise.
  RecordPrinter(Output& out, std::string_view format, bool show_topic = false);
  // Prints each record by a format string, for which check_format_string() must be empty.
  void use_format_string(std::string format_string);
  // Prints these fields of each record, separated by tabs. In the text format they replace the value.
  void use_fields(std::vector<schema::FieldPath> fields) { fields_ = std::move(fields); }

  // The JSON formats are exact copies. The others show the decoded key and value.
  bool shows_decoded() const { return style_ != Style::kJson && style_ != Style::kJsonLines; }
  void print(const SelectedRecord& shown);
  // Decodes the record, and prints it unless the decoder's filter rejects it. Fails, and prints nothing, if the filter
  // or a selected field needs a schema that was not obtained.
  Done print_if_selected(ContentDecoder& decoder, admin::Record record);
  // Call after the last record, unless reading failed. Closes the array of the json format.
  void finish();
  int64_t count() const { return count_; }

 private:
  enum class Style : uint8_t { kText, kValue, kJson, kJsonLines, kFormatString };
  void print(const SelectedRecord& shown, schema::RecordFields& json);
  bool shows_bytes_of_outage(const schema::DecodedRecord& decoded) const;
  void print_text(const SelectedRecord& shown, schema::RecordFields& json);
  std::string columns(schema::RecordFields& json) const;

  Output& out_;
  Style style_ = Style::kValue;
  bool show_topic_;
  std::string format_string_;
  std::vector<schema::FieldPath> fields_, format_fields_;
  int64_t count_ = 0;
};

}  // namespace kz::cmd
