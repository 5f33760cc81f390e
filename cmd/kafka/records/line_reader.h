// Splits console-producer's input into lines and parses each into headers, a key and a value.
// Source: ConsoleProducer.LineMessageReader @ 3.4.0.
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/kafka_client/client_config.h"
#include "core/text/java_regex.h"

namespace kz::cmd {

struct LineReaderOptions {
  bool parse_key = false;
  bool parse_headers = false;
  bool ignore_error = false;
  std::string key_separator = "\t";
  std::string headers_delimiter = "\t";
  std::string headers_separator = ",";  // a regular expression
  std::optional<JavaRegex> headers_separator_regex;
  std::string headers_key_separator = ":";
  std::optional<std::string> null_marker;
};
// Parses the reader's properties and appends unrecognized keys to `unknown`. Fails if separators are ambiguous.
std::expected<LineReaderOptions, ToolError> line_reader_options(const std::map<std::string, std::string>& properties,
                                                                std::vector<std::string>& unknown);

// The fields of one line, as views into that line. nullopt means null.
struct ParsedLine {
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  std::vector<std::pair<std::string_view, std::optional<std::string_view>>> headers;
};
// `number` is the line number, for error messages.
std::expected<void, ToolError> parse_line(const LineReaderOptions& options, std::string_view line, int64_t number,
                                          ParsedLine& out);

// Splits a byte stream into lines at \n, \r and \r\n.
class LineSplitter {
 public:
  // Calls line(view) for each complete line and buffers the remainder.
  template <class F>
  void feed(std::string_view data, F&& line) {
    while (!data.empty()) {
      if (skip_newline_) {
        skip_newline_ = false;
        if (data.front() == '\n') {
          data.remove_prefix(1);
          continue;
        }
      }
      const size_t end = find_end(data);
      if (end == std::string_view::npos) {
        rest_ += data;
        return;
      }
      if (rest_.empty()) {
        line(data.substr(0, end));
      } else {
        rest_ += data.substr(0, end);
        line(std::string_view(rest_));
        rest_.clear();
      }
      skip_newline_ = data[end] == '\r';
      data.remove_prefix(end + 1);
    }
  }
  // The length of the line that has not ended yet.
  size_t buffered_bytes() const { return rest_.size(); }
  // Call at the end of the input. Emits the last line if it has no terminator.
  template <class F>
  void finish(F&& line) {
    if (!rest_.empty()) line(std::string_view(rest_));
    rest_.clear();
  }

 private:
  static size_t find_end(std::string_view data);
  std::string rest_;
  bool skip_newline_ = false;
};

// Returns the separator that the user means by `typed`: \t is a tab, and \\ is a backslash.
std::string unescape_separator(std::string_view typed);
// Does so for the separators among the values of --property. In a properties file, \t is a tab already. Under Apache's
// script names it only prints a hint.
void unescape_separators(const Invocation& invocation, std::map<std::string, std::string>& properties);

// Like trim().equalsIgnoreCase("true"), which is how Apache's tools parse boolean properties.
bool is_true(std::string_view text);

}  // namespace kz::cmd
