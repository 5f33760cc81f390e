#include "core/text/utf8.h"

#include <doctest/doctest.h>

#include <utility>

using namespace kz;

TEST_CASE("each ill-formed UTF-8 sequence becomes one U+FFFD, as in Java") {
  std::string out;
  CHECK_FALSE(repair_utf8("plain ascii, long enough for the fast path", out));
  CHECK_FALSE(repair_utf8("\xC3\xA4\xE2\x82\xAC\xF0\x9F\x98\x80", out));
  const std::string r = "\xEF\xBF\xBD";
  const std::pair<std::string, std::string> cases[] = {
      {"\xFF", r},
      {"a\x80z", "a" + r + "z"},
      {"\xC3", r},
      {"\xE2\x82", r},                // truncated: one replacement
      {"\xE2\x28\xA1", r + "(" + r},  // invalid second byte
      {"\xF0\x9F\x98", r},
      {"\xED\xA0\x80", r},  // a surrogate: one replacement
      {"\xC0\xAF", r + r},  // overlong
      {"\xF4\x90\x80\x80", r + r + r + r},
  };
  for (const auto& [in, expected] : cases) {
    CAPTURE(in);
    CHECK(repair_utf8(in, out));
    CHECK(out == expected);
  }
}

TEST_CASE("lengths and hashes are those of a Java String") {
  const std::string smile = "\xF0\x9F\x98\x80";  // two chars: D83D DE00
  CHECK(utf16_length("a\xC3\xA4\xE2\x82\xAC" + smile) == 5);
  CHECK(java_hash("") == 0);
  CHECK(java_hash("test") == 3556498);
  CHECK(java_hash("\xC3\xA4") == 0xE4);
  CHECK(java_hash(smile) == 0xD83Du * 31 + 0xDE00);
}
