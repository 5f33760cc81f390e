// Results that differ between x86-64 and arm64 unless CMakeLists.txt tells the compiler otherwise.
#include <doctest/doctest.h>

TEST_CASE("char is signed on every architecture") { CHECK(int{'\xff'} == -1); }

TEST_CASE("a product is rounded before it is added, as in Java") {
  const volatile double tenth = 0.1;
  const double difference = tenth * 10 - 1;  // 2^-54 with a fused multiply-add
  CHECK(difference == 0);
}
