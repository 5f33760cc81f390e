// What dump-log finds, in the form that --output asks for. The dump itself knows two: Kafka's text, and an object of
// JSON in each line, of which the other forms are made here.
#pragma once
#include <boost/json/object.hpp>
#include <list>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/terminal/output.h"
#include "cmd/terminal/rows.h"

namespace kz::cmd {

// Everything leaves as it comes, but for tables: a file has one for each kind of thing in it, kept until its end.
class DumpPrinter {
 public:
  DumpPrinter(Format format, Output& out) : format_(format), out_(out) {}

  // Of the dump; it may end anywhere in a line.
  void put(std::string_view text);
  // Behind the last text, also of a dump that failed: what was printed is whole then.
  void finish();

 private:
  struct Table {
    Table(Format format, const boost::json::object& first);
    bool takes(const boost::json::object& row) const;
    const boost::json::object first;  // has the keys of the columns
    const std::vector<Column> columns;
    Rows rows;
  };
  void take(std::string_view line);
  void add_to_table(boost::json::object row);
  void print_tables();

  const Format format_;
  Output& out_;
  std::string begun_;  // a line without its end
  size_t lines_ = 0;
  std::list<Table> tables_;
};

}  // namespace kz::cmd
