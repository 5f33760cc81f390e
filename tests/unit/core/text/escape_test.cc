#include "core/text/escape.h"

#include <doctest/doctest.h>

#include <set>

#include "core/text/prometheus.h"
#include "core/text/utf8.h"

using namespace kz;

TEST_CASE("control characters and invalid UTF-8 are escaped, and all other text is kept") {
  const std::string plain = "a\\b\tc\nd\r\n\xC3\xA4\xE2\x82\xAC\xF0\x9F\x98\x80";
  CHECK(escape_controls(plain) == plain);
  CHECK(escape_controls("\x1b]0;title\x07") == "\\u001b]0;title\\u0007");
  CHECK(escape_controls(std::string("a\rb\x7f\0", 5)) == "a\\u000db\\u007f\\u0000");
  CHECK(escape_controls("\xC2\x9B \xE2\x80\xAE") == "\\u009b \\u202e");
  CHECK(escape_controls("\x9B\xFF\xE2\x82") == "\\x9b\\xff\\xe2\\x82");
}

TEST_CASE("every short name gives printable text and a unique Prometheus label") {
  const std::string_view parts[] = {"",     "f",    "\\",   "\"",   "\n",           "n",
                                    "\x1b", "\xFF", "\xC2", "\x9B", "\xEF\xBF\xBD", "ff"};
  std::set<std::string> names, labels;
  for (const auto a : parts) {
    for (const auto b : parts) {
      for (const auto c : parts) names.insert(std::string(a).append(b).append(c));
    }
  }
  size_t unprintable = 0;
  for (const std::string& name : names) {
    labels.insert(prometheus::escaped(name));
    for (const std::string& text : {prometheus::escaped(name), escape_controls(name)}) {
      unprintable += printable_prefix(text) != text.size() || valid_utf8(text) != text;
    }
  }
  CHECK(unprintable == 0);
  CHECK(labels.size() == names.size());
}

TEST_CASE("a word is quoted for any shell, or for display") {
  CHECK(kz::shell_quote("a") == "'a'");
  CHECK(kz::shell_quote("it's\t$x") == "'it'\\''s\t$x'");
  CHECK(kz::shell_quote_for_display("a.b-c") == "a.b-c");
  CHECK(kz::shell_quote_for_display("") == "''");
  CHECK(kz::shell_quote_for_display("it's $x") == "'it'\\''s $x'");
  CHECK(kz::shell_quote_for_display("a\x1b'") == "$'a\\033\\047'");
}
