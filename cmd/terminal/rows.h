// What a tool lists or describes, printed for people or for programs from one description of its columns.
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
  kClassic,    // not given: the tool prints what the original prints
  kTable,      // aligned columns
  kWide,       // all columns
  kJson,       // one array of objects
  kJsonLines,  // an object a line
  kYaml,
};
inline constexpr const char* kFormatNames = "table|wide|json|jsonl|yaml";
Format format_of(std::string_view name);  // "" = kClassic

enum class Tone : uint8_t { kPlain, kGood, kWarning, kBad, kDim };
// Whether text for this descriptor is to be coloured: terminals only, and never with NO_COLOR (https://no-color.org).
bool colours(int fd = 1);
// Puts the text, in the tone's color if colours() says so.
void put_toned(Output& out, Tone tone, std::string_view text);
// Names and records are anybody's text: one with line breaks or a terminal's controls is quoted as in JSON.
// Bytes that are not UTF-8 become \xXX.
std::string on_one_line(std::string text);

struct Column {
  const char* key;    // "log_end_offset": for good, programs read it; tables have LOG-END-OFFSET
  bool wide = false;  // in tables with Format::kWide alone; JSON and YAML always have it
  Tone (*tone)(const boost::json::value&) = nullptr;  // on terminals
  bool bar = false;                                   // percents: on terminals with a bar
};
// "#####-----  50"
std::string progress_bar(int64_t percent);

// Rows become text at once, which is kept until print(): a column is as wide as its widest value, and what fails on the
// way prints nothing.
class Rows {
 public:
  Rows(Format format, std::span<const Column> columns);
  // One value a column, in their order: numbers, strings, vectors, maps; nullptr or an empty optional where there is
  // none.
  template <class... Values>
  void add(const Values&... values) {
    boost::json::array row;
    row.reserve(sizeof...(values));
    (row.push_back(boost::json::value_from(values)), ...);
    add_values(std::move(row));
  }
  void add_values(boost::json::array row);
  // For long lists, once nothing can fail any more: rows leave as they come, but for a table's, whose columns may still
  // get wider. print() is to have the same out.
  void print_early(Output& out) { early_ = &out; }
  void print(Output& out);

 private:
  struct Shown {  // a column of a table
    size_t index;
    size_t width;
    bool right = true;  // only numbers
  };
  std::string& text();
  void keep_cells(std::string& cells, const boost::json::array& row);
  void pass_on(Output& out);
  void print_table(Output& out) const;

  Format format_;
  std::span<const Column> columns_;
  std::vector<Shown> shown_;
  bool terminal_;
  Output* early_ = nullptr;
  size_t count_ = 0;
  std::deque<std::string> text_;  // some rows each, since a long text would be copied as it grows
};

// What is no list of rows, as JSON or YAML (format is one of these three).
void print_document(Output& out, Format format, const boost::json::value& document);

}  // namespace kz::cmd
