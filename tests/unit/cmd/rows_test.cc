// Rows prints the same columns as a table, JSON or YAML.
#include <doctest/doctest.h>

#include <boost/json.hpp>
#include <map>
#include <optional>
#include <string>

#include "cmd/terminal/rows.h"
#include "tests/unit/cmd/printed.h"

namespace kz::cmd {
namespace {

constexpr Column kColumns[] = {{"topic"}, {"log_end"}, {"isr"}, {"configs", true}};

std::string rows_as(const char* format) {
  Rows rows(format_of(format), kColumns);
  rows.add("no", 5, std::vector<int>{1, 2}, std::map<std::string, std::string>{{"a", "b"}});
  rows.add("orders-\"x\"", std::optional<int>(), std::vector<int>{}, std::map<std::string, std::string>{});
  return printed([&](Output& out) { rows.print(out); });
}

TEST_CASE("rows are printed in every output format") {
  CHECK(rows_as("table") ==
        "TOPIC       LOG-END  ISR\n"
        "no                5  1,2\n"
        "orders-\"x\"        -  -\n");
  CHECK(rows_as("wide").starts_with("TOPIC       LOG-END  ISR  CONFIGS\nno                5  1,2  a=b\n"));
  CHECK(rows_as("json") ==
        "[\n"
        "  {\"topic\":\"no\",\"log_end\":5,\"isr\":[1,2],\"configs\":{\"a\":\"b\"}},\n"
        "  {\"topic\":\"orders-\\\"x\\\"\",\"log_end\":null,\"isr\":[],\"configs\":{}}\n"
        "]\n");
  CHECK(rows_as("jsonl").starts_with("{\"topic\":\"no\",\"log_end\":5"));
  CHECK(rows_as("yaml") ==
        "- topic: \"no\"\n"
        "  log_end: 5\n"
        "  isr: [1,2]\n"
        "  configs:\n"
        "    a: b\n"
        "- topic: \"orders-\\\"x\\\"\"\n"
        "  log_end: null\n"
        "  isr: []\n"
        "  configs: {}\n");
}

TEST_CASE("newlines and terminal escapes in a cell are escaped") {
  Rows rows(Format::kTable, std::span(kColumns).first(1));
  rows.add("a\nb\x1b[2J");
  CHECK(printed([&](Output& out) { rows.print(out); }) == "TOPIC\n\"a\\nb\\u001b[2J\"\n");
}

TEST_CASE("characters that YAML parsers reject are escaped") {
  Rows rows(Format::kYaml, std::span(kColumns).first(2));
  rows.add("\x7f\xc2\x9b\xef\xbf\xbf\xc2\xa7", std::vector<std::string>{"\x7f"});
  CHECK(printed([&](Output& out) { rows.print(out); }) ==
        "- topic: \"\\u007f\\u009b\\uffff\xc2\xa7\"\n  log_end: [\"\\u007f\"]\n");
  CHECK(escape_to_one_line("\xc2\x9b\xe2\x80\xa8") == "\"\\u009b\\u2028\"");
}

TEST_CASE("a very long cell does not widen the other rows") {
  Rows rows(Format::kTable, std::span(kColumns).first(2));
  rows.add(std::string(1000, 'x'), "a");
  rows.add("t", "b");
  CHECK(printed([&](Output& out) { rows.print(out); }).ends_with("x  a\nt      b\n"));
}

TEST_CASE("streamed rows produce the same output") {
  for (const char* format : {"table", "json", "jsonl", "yaml"}) {
    CAPTURE(format);
    const std::string apart = printed([&](Output& out) {
      Rows rows(format_of(format), kColumns);
      rows.stream_to(out);
      rows.add("no", 5, std::vector<int>{1, 2}, std::map<std::string, std::string>{{"a", "b"}});
      rows.add("orders-\"x\"", std::optional<int>(), std::vector<int>{}, std::map<std::string, std::string>{});
      rows.print(out);
    });
    CHECK(apart == rows_as(format));
  }
}

TEST_CASE("no rows at all") {
  const auto none = [](const char* format) {
    return printed([&](Output& out) { Rows(format_of(format), kColumns).print(out); });
  };
  CHECK(none("table") == "TOPIC  LOG-END  ISR\n");
  CHECK(none("json") == "[]\n");
  CHECK(none("jsonl").empty());
  CHECK(none("yaml") == "[]\n");
}

TEST_CASE("progress") {
  CHECK(progress_bar(0) == "----------   0");
  CHECK(progress_bar(57) == "#####-----  57");
  CHECK(progress_bar(100) == "########## 100");
}

TEST_CASE("a document in YAML and JSON") {
  const boost::json::value document = {{"cluster", {{"id", "x1"}, {"brokers", 2}}},
                                       {"groups", boost::json::array{boost::json::object{{"group", "g"}, {"lag", 3}}}}};
  CHECK(printed([&](Output& out) { print_document(out, Format::kYaml, document); }) ==
        "cluster:\n  id: x1\n  brokers: 2\ngroups:\n  - group: g\n    lag: 3\n");
  CHECK(printed([&](Output& out) { print_document(out, Format::kJson, document); }) ==
        "{\n  \"cluster\": {\"id\":\"x1\",\"brokers\":2},\n  \"groups\": [\n    {\"group\":\"g\",\"lag\":3}\n  ]\n}\n");
}

}  // namespace
}  // namespace kz::cmd
