#include "cmd/kafka/records/line_reader.h"

#include <algorithm>
#include <cstring>

#include "core/text/text.h"

namespace kz::cmd {
namespace {

ToolError kafka_exception(std::string message) {
  return {"org.apache.kafka.common.KafkaException", std::move(message)};
}

// Returns the text between `from` and the next `delimiter`. A missing delimiter is an error, or nullopt with
// ignore.error=true.
std::expected<std::optional<std::string_view>, ToolError> read_field(const LineReaderOptions& o, std::string_view line,
                                                                     size_t from, const std::string& delimiter,
                                                                     const char* name, int64_t number) {
  const size_t at = line.find(delimiter, from);
  if (at != std::string_view::npos) return line.substr(from, at - from);
  if (o.ignore_error) return std::nullopt;
  ToolError error = kafka_exception("No " + std::string(name) + " found on line number " + std::to_string(number) +
                                    ": '" + std::string(line) + "'");
  error.hint = "each line needs " + (delimiter == "\t" ? "a tab" : "'" + delimiter + "'") + " as the " + name +
               "; add it, or choose another with --property";
  return std::unexpected(std::move(error));
}

}  // namespace

std::expected<LineReaderOptions, ToolError> line_reader_options(const std::map<std::string, std::string>& properties,
                                                                std::vector<std::string>& unknown) {
  LineReaderOptions o;
  for (const auto& [key, value] : properties) {
    if (key == "parse.key") {
      o.parse_key = is_true(value);
    } else if (key == "parse.headers") {
      o.parse_headers = is_true(value);
    } else if (key == "ignore.error") {
      o.ignore_error = is_true(value);
    } else if (key == "key.separator") {
      o.key_separator = value;
    } else if (key == "headers.delimiter") {
      o.headers_delimiter = value;
    } else if (key == "headers.separator") {
      o.headers_separator = value;
    } else if (key == "headers.key.separator") {
      o.headers_key_separator = value;
    } else if (key == "null.marker") {
      o.null_marker = value;
    } else if (key != "topic") {
      unknown.push_back(key);
    }
  }
  const std::pair<const char*, const std::string*> names[] = {{"headers.delimiter", &o.headers_delimiter},
                                                              {"headers.separator", &o.headers_separator},
                                                              {"headers.key.separator", &o.headers_key_separator}};
  for (size_t i = 0; i < 3; ++i) {
    for (size_t j = i + 1; j < 3; ++j) {
      if (*names[i].second != *names[j].second) continue;
      return std::unexpected(
          kafka_exception(std::string(names[i].first) + " and " + names[j].first + " may not be equal"));
    }
  }
  if (o.null_marker) {
    const std::pair<const char*, const std::string*> delimiters[] = {
        {"key.separator", &o.key_separator},
        {"headers.separator", &o.headers_separator},
        {"headers.delimiter", &o.headers_delimiter},
        {"headers.key.separator", &o.headers_key_separator}};
    for (const auto& [name, delimiter] : delimiters) {
      if (*o.null_marker == *delimiter) {
        return std::unexpected(kafka_exception("null.marker and " + std::string(name) + " may not be equal"));
      }
    }
  }
  auto between = JavaRegex::compile(o.headers_separator);
  if (!between) {
    return std::unexpected(
        ToolError("java.util.regex.PatternSyntaxException", between.error().text() + ": " + o.headers_separator,
                  "headers.separator is a regular expression: use a backslash to escape . | * + ( [ {"));
  }
  o.headers_separator_regex = std::move(*between);
  return o;
}

std::expected<void, ToolError> parse_line(const LineReaderOptions& o, std::string_view line, int64_t number,
                                          ParsedLine& out) {
  out.key.reset();
  out.headers.clear();
  size_t offset = 0;
  std::optional<std::string_view> headers;
  if (o.parse_headers) {
    KZ_TRY(headers, read_field(o, line, 0, o.headers_delimiter, "headers delimiter", number));
    if (headers) offset = headers->size() + o.headers_delimiter.size();
  }
  if (o.parse_key) {
    KZ_TRY(out.key, read_field(o, line, offset, o.key_separator, "key separator", number));
    if (out.key) offset += out.key->size() + o.key_separator.size();
  }
  out.value = line.substr(std::min(offset, line.size()));
  if (o.null_marker) {
    if (out.key == *o.null_marker) out.key.reset();
    if (out.value == *o.null_marker) out.value.reset();
    if (headers == *o.null_marker) headers.reset();
  }
  if (!headers) return {};
  for (const std::string_view pair : o.headers_separator_regex->split(*headers)) {
    const size_t at = pair.find(o.headers_key_separator);
    if (at == std::string_view::npos) {
      if (!o.ignore_error) {
        return std::unexpected(kafka_exception("No header key separator found in pair '" + std::string(pair) +
                                               "' on line number " + std::to_string(number)));
      }
      out.headers.emplace_back(pair, std::nullopt);
      continue;
    }
    const std::string_view key = pair.substr(0, at);
    std::optional<std::string_view> value = pair.substr(at + o.headers_key_separator.size());
    if (o.null_marker && key == *o.null_marker) {
      return std::unexpected(kafka_exception("Header keys should not be equal to the null marker '" + *o.null_marker +
                                             "' as they can't be null"));
    }
    if (o.null_marker && value == *o.null_marker) value.reset();
    out.headers.emplace_back(key, value);
  }
  return {};
}

size_t LineSplitter::find_end(std::string_view data) {
  const void* newline = std::memchr(data.data(), '\n', data.size());
  const size_t first =
      newline == nullptr ? data.size() : static_cast<size_t>(static_cast<const char*>(newline) - data.data());
  const void* carriage = std::memchr(data.data(), '\r', first);
  if (carriage != nullptr) return static_cast<size_t>(static_cast<const char*>(carriage) - data.data());
  return newline == nullptr ? std::string_view::npos : first;
}

std::string unescape_separator(std::string_view typed) {
  std::string separator;
  for (size_t i = 0; i < typed.size(); ++i) {
    const std::string_view pair = typed.substr(i, 2);
    separator += pair == "\\t" ? '\t' : typed[i];
    if (pair == "\\t" || pair == "\\\\") ++i;
  }
  return separator;
}

void unescape_separators(const Invocation& invocation, std::map<std::string, std::string>& properties) {
  for (auto& [key, value] : properties) {
    const bool is_literal = key == "key.separator" || key == "headers.delimiter" || key == "headers.key.separator";
    if (!is_literal || !value.contains("\\t")) continue;
    if (invocation.by_own_name()) {
      value = unescape_separator(value);
    } else {
      hint(key + R"( has a backslash and a t, not a tab; for a tab, write $'\t' in the shell)");
    }
  }
}

bool is_true(std::string_view text) { return lower(trim(text)) == "true"; }

}  // namespace kz::cmd
