// Parsing of numbers.
#include "core/text/number.h"

#include <doctest/doctest.h>

namespace kz {
namespace {

TEST_CASE("an integer that does not fit its type is rejected") {
  CHECK(parse_integer<int32_t>("2147483647") == INT32_MAX);
  CHECK(parse_integer<int32_t>("-2147483648") == INT32_MIN);
  CHECK(parse_integer<uint64_t>("ffffffffffffffff", 16) == UINT64_MAX);
  CHECK_FALSE(parse_integer<int32_t>("2147483648"));
  CHECK_FALSE(parse_integer<int32_t>("4294967296"));
  CHECK_FALSE(parse_integer<int16_t>("65537"));
  CHECK_FALSE(parse_integer<uint16_t>("-1"));
  CHECK_FALSE(parse_integer<int64_t>("9223372036854775808"));
  CHECK_FALSE(parse_java_integer<int32_t>("+4294967296"));
  CHECK_FALSE(parse_decimal_or_hex<int32_t>("0x100000000"));
  CHECK_FALSE(leading_integer<int32_t>("4294967296 kB"));
  CHECK(narrow_integer<int16_t>(-1) == -1);
  CHECK_FALSE(narrow_integer<int32_t>(int64_t{1} << 32));
  CHECK_FALSE(narrow_integer<uint16_t>(-1));
  CHECK_FALSE(narrow_integer<int32_t>(std::nullopt));
}

TEST_CASE("an integer is the whole text") {
  for (const char* text : {"", "-", "+", "+-1", "++1", " 1", "1 ", "1k", "1.0", "0x10"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_integer<int32_t>(text));
    CHECK_FALSE(parse_java_integer<int32_t>(text));
  }
  CHECK_FALSE(parse_integer<int32_t>("+1"));
  CHECK(parse_java_integer<int32_t>("+1") == 1);
}

TEST_CASE("the range of an integer includes both bounds") {
  CHECK(parse_integer_in<int32_t>("1", 1, 3) == 1);
  CHECK(parse_integer_in<int32_t>("3", 1, 3) == 3);
  CHECK_FALSE(parse_integer_in<int32_t>("0", 1, 3));
  CHECK_FALSE(parse_integer_in<int32_t>("4", 1, 3));
  CHECK(parse_integer_in<int32_t>("2147483647", 0) == INT32_MAX);
}

TEST_CASE("0x starts a hexadecimal integer") {
  CHECK(parse_decimal_or_hex<int32_t>("0x400000") == 4194304);
  CHECK(parse_decimal_or_hex<int32_t>("010") == 10);
  CHECK_FALSE(parse_decimal_or_hex<int32_t>("0x"));
}

TEST_CASE("an integer is taken from the start of a text") {
  std::string_view rest = "12ms";
  CHECK(take_integer<int32_t>(rest) == 12);
  CHECK_FALSE(take_integer<int32_t>(rest));
  CHECK(rest.size() == 2);
  CHECK(leading_integer<int64_t>("\t 512 kB") == 512);
  CHECK(leading_integer<int64_t>("1a.gz", 16) == 26);
  CHECK_FALSE(leading_integer<int64_t>("max"));
  CHECK_FALSE(leading_integer<int64_t>(" "));
}

TEST_CASE("a fraction is rounded down to thousandths") {
  std::string_view rest = "12399Z";
  CHECK(take_thousandths(rest) == 123);
  CHECK(take_thousandths(rest) == 0);
  CHECK(rest.size() == 1);
  rest = "5";
  CHECK(take_thousandths(rest) == 500);
}

TEST_CASE("Java accepts more forms of a floating-point number") {
  CHECK(parse_double("-1.5e3") == -1500.0);
  for (const char* text : {"+16", " 16 ", "16.0d", "16F", "0x1p4"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_double(text));
    CHECK(parse_java_double(text) == 16.0);
  }
  for (const char* text : {"", "d", "+-1", "0x10", "1e999", "1,5"}) CHECK_FALSE(parse_java_double(text));
}

}  // namespace
}  // namespace kz
