// Converts the output of dump-log to the format selected by --output. The dump code produces either Apache's text or
// one JSON object per line; all other formats are derived from the JSON lines.
#pragma once
#include <boost/json/object.hpp>
#include <list>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/terminal/output.h"
#include "cmd/terminal/rows.h"

namespace kz::cmd {

// All formats are streamed except tables. Those are buffered until the end of each file, with one table per entry type.
class DumpPrinter {
 public:
  DumpPrinter(Format format, Output& out) : format_(format), out_(out) {}

  // Accepts the next piece of the dump, which may end in the middle of a line.
  void put(std::string_view text);
  // Completes the output. Call this after the last put(), even if the dump failed, so that the output is well-formed.
  void finish();

 private:
  struct Table {
    Table(Format format, const boost::json::object& first);
    bool accepts(const boost::json::object& row) const;
    const boost::json::object first;  // the first row, which owns the column names
    const std::vector<Column> columns;
    Rows rows;
  };
  void on_line(std::string_view line);
  void add_to_table(boost::json::object row);
  void print_tables();

  const Format format_;
  Output& out_;
  std::string partial_line_;  // an incomplete line
  size_t lines_ = 0;
  std::list<Table> tables_;
};

}  // namespace kz::cmd
