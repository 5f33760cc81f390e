// Prints a tool's results as a table, JSON or YAML, based on a single definition of the columns.
#pragma once
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cmd/terminal/output.h"

namespace kz::cmd {

// The values of --output.
enum class Format : uint8_t {
  kClassic,    // no --output option: same output as Apache's tool
  kTable,      // aligned columns
  kWide,       // a table with all columns
  kJson,       // one array of objects
  kJsonLines,  // one object per line
  kYaml,
};
inline constexpr const char* kFormatNames = "table|wide|json|jsonl|yaml";
Format format_of(std::string_view name);  // "" = kClassic

enum class Tone : uint8_t { kPlain, kGood, kWarning, kBad, kDim };
// Whether to use color on this file descriptor: only on a terminal, and never if NO_COLOR is set
// (https://no-color.org).
bool use_color(int fd = 1);
// Writes the text, in the tone's color if color is enabled.
void put_toned(Output& out, Tone tone, std::string_view text);
// Makes untrusted text safe to print on one line. Text with line breaks or terminal control characters is quoted as a
// JSON string. Bytes that are not valid UTF-8 become \xXX.
std::string escape_to_one_line(std::string text);

struct Column {
  const char* key;    // stable JSON key, e.g. "log_end_offset"; the table header is LOG-END-OFFSET
  bool wide = false;  // tables show it only with Format::kWide; JSON and YAML always include it
  Tone (*tone)(const boost::json::value&) = nullptr;  // chooses the color of a cell on a terminal
  bool bar = false;  // the value is a percentage, shown as a progress bar on a terminal
};
// Formats a percentage as "#####-----  50".
std::string progress_bar(int64_t percent);

// Formats each row when it is added and buffers the text until print(). This lets a column be as wide as its widest
// value, and a command that fails halfway prints no partial result.
class Rows {
 public:
  Rows(Format format, std::span<const Column> columns);
  // Adds a row with one value per column, in column order. A value is a number, string, vector or map. Use nullptr or
  // an empty optional for a missing value.
  template <class... Values>
  void add(const Values&... values) {
    boost::json::array row;
    row.reserve(sizeof...(values));
    (row.push_back(boost::json::value_from(values)), ...);
    add_values(std::move(row));
  }
  // Adds a result whose JSON form (value_from) is an object that has the keys of all columns.
  template <class T>
  void add_object(const T& result) {
    boost::json::value object = boost::json::value_from(result);
    boost::json::array row;
    row.reserve(columns_.size());
    for (const Column& column : columns_) row.push_back(std::move(object.as_object().at(column.key)));
    add_values(std::move(row));
  }
  void add_values(boost::json::array row);
  // Streams rows to `out` as they are added. Use this for long lists, after the last step that can fail. Tables are
  // still buffered, because their columns may widen. Pass the same Output to print().
  void stream_to(Output& out) { early_ = &out; }
  void print(Output& out);

 private:
  struct TableColumn {  // a column that the table displays
    size_t index;
    size_t width;
    bool right = true;  // right-aligned, because all values are numbers
  };
  std::string& text();
  void store_cells(std::string& cells, const boost::json::array& row);
  void flush_rows(Output& out);
  void print_table(Output& out) const;

  Format format_;
  std::span<const Column> columns_;
  std::vector<TableColumn> shown_;
  bool terminal_;
  Output* early_ = nullptr;
  size_t count_ = 0;
  std::deque<std::string> text_;  // chunks of several rows, to avoid reallocating one large string
};

// Prints a result that is not a list of rows. `format` must be kJson, kJsonLines or kYaml.
void print_document(Output& out, Format format, const boost::json::value& document);

}  // namespace kz::cmd
