#include "cmd/kafka/dump/dump_printer.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <utility>

namespace kz::cmd {
namespace {

// Returns a column for each key except the first, "kind".
std::vector<Column> dump_columns(const boost::json::object& row) {
  static constexpr std::string_view kWideOnlyColumns[] = {"magic",          "log_append_time", "leader_epoch",
                                                          "producer_epoch", "base_sequence",   "sequence",
                                                          "transactional",  "control",         "crc"};
  std::vector<Column> columns;
  for (auto field = row.begin() + 1; field != row.end(); ++field) {
    const bool wide_only = std::ranges::count(kWideOnlyColumns, std::string_view(field->key())) > 0;
    columns.push_back({field->key_c_str(), wide_only});
  }
  return columns;
}

}  // namespace

DumpPrinter::Table::Table(Format format, const boost::json::object& row)
    : first(row), columns(dump_columns(first)), rows(format, columns) {}

// Batches in message formats v0 and v1 have fewer fields than v2 batches, so they need a separate table.
bool DumpPrinter::Table::accepts(const boost::json::object& row) const {
  return row.size() == first.size() && row.at("kind") == first.at("kind");
}

void DumpPrinter::put(std::string_view text) {
  if (format_ == Format::kClassic || format_ == Format::kJsonLines) return out_.put(text);
  for (size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    partial_line_ += text.substr(0, end);
    on_line(partial_line_);
    partial_line_.clear();
    text.remove_prefix(end + 1);
  }
  partial_line_ += text;
}

void DumpPrinter::on_line(std::string_view line) {
  ++lines_;
  if (format_ == Format::kJson) {
    out_.put(lines_ == 1 ? "[\n  " : ",\n  ");
    return out_.put(line);
  }
  boost::json::value row = boost::json::parse(line, {}, {.allow_invalid_utf8 = true});
  if (format_ != Format::kYaml) return add_to_table(std::move(row.as_object()));
  boost::json::array one;
  one.push_back(std::move(row));
  print_document(out_, format_, one);
}

void DumpPrinter::add_to_table(boost::json::object row) {
  if (row.at("kind") == "file") {
    print_tables();
    if (lines_ > 1) out_.put("\n");
    return out_.line(escape_to_one_line(std::string(row.at("name").as_string())) + ":");
  }
  if (row.size() == 1) return out_.line(row.at("kind").as_string());
  auto table = std::ranges::find_if(tables_, [&](const Table& t) { return t.accepts(row); });
  if (table == tables_.end()) table = tables_.emplace(table, format_, row);
  boost::json::array values;
  for (auto field = row.begin() + 1; field != row.end(); ++field) values.push_back(std::move(field->value()));
  table->rows.add_values(std::move(values));
}

void DumpPrinter::print_tables() {
  for (Table& table : tables_) {
    if (&table != &tables_.front()) out_.put("\n");
    table.rows.print(out_);
  }
  tables_.clear();
}

void DumpPrinter::finish() {
  print_tables();
  if (format_ == Format::kJson && lines_ > 0) out_.put("\n]\n");
}

}  // namespace kz::cmd
