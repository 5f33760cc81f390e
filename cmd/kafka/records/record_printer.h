// RecordPrinter writes records in the output formats of `kz consume`. Not thread-safe.
#pragma once
#include <cstdint>
#include <string_view>

#include "cmd/terminal/output.h"
#include "core/admin/browse/record.h"

namespace kz::cmd {

inline constexpr const char* kRecordFormatNames = "text|value|json|jsonl";

class RecordPrinter {
 public:
  // `format` is one of kRecordFormatNames. "" selects text on a terminal, and value otherwise.
  RecordPrinter(Output& out, std::string_view format);

  void print(const admin::Record& record);
  // Call after the last record, unless reading failed. Closes the array of the json format.
  void finish();
  int64_t count() const { return count_; }

 private:
  enum class Style : uint8_t { kText, kValue, kJson, kJsonLines };
  void print_text(const admin::Record& record);

  Output& out_;
  Style style_ = Style::kValue;
  int64_t count_ = 0;
};

}  // namespace kz::cmd
