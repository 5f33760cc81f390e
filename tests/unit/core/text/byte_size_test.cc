// Parsing and formatting of byte sizes.
#include "core/text/byte_size.h"

#include <doctest/doctest.h>

namespace kz {
namespace {

TEST_CASE("a byte size has an optional decimal or binary unit") {
  CHECK(parse_byte_size("1000") == 1000);
  CHECK(parse_byte_size("1.5GB") == 1'500'000'000);
  CHECK(parse_byte_size("0.25KiB") == 256);
  CHECK(parse_byte_size("7B") == 7);
  CHECK(parse_byte_size("50MB") == 50'000'000);
  CHECK(parse_byte_size("50m") == 50'000'000);
  CHECK(parse_byte_size("64 KiB") == 65536);
  for (const char* text :
       {"", "MB", "-1", "1.5", "1.GB", "1.2345GB", "1x", "1Mbit", "9999999TB", "99999999999999999999"}) {
    CHECK_MESSAGE(!parse_byte_size(text), text);
  }
}

TEST_CASE("a byte size is formatted with three digits at most") {
  CHECK(format_byte_size(999) == "999 B");
  CHECK(format_byte_size(1500) == "1.5 kB");
  CHECK(format_byte_size(999'499) == "999 kB");
  CHECK(format_byte_size(999'500) == "1 MB");
  CHECK(format_byte_size(50'000'000) == "50 MB");
  CHECK(format_byte_size(INT64_MAX) == "9.22 EB");
}

}  // namespace
}  // namespace kz
