// Detecting a broker's release from its API versions. The versions come from each release's schemas.
#include "core/client/broker_release.h"

#include <doctest/doctest.h>

#include <map>

#include "core/kafka/releases.h"

namespace kz::client {
namespace {

std::string release_of(std::map<int16_t, int16_t> newest) {
  return broker_release([&](int16_t key) { return newest.contains(key) ? newest[key] : int16_t{-1}; });
}

TEST_CASE("a broker's release is inferred from its API versions") {
  CHECK(release_of({{0, 8}, {1, 12}}) == "2.6 or older");
  CHECK(release_of({{1, 12}, {3, 9}, {10, 3}, {51, 0}}) == "2.7");
  CHECK(release_of({{1, 13}, {5, 4}, {10, 4}, {11, 9}, {35, 4}, {51, 0}, {60, 0}}) == "3.4");
  CHECK(release_of({{0, 11}, {1, 17}, {3, 12}, {10, 6}}) == "3.9");
  CHECK(release_of({{1, 18}, {3, 13}, {9, 10}, {35, 5}, {42, 3}}) == "4.4");
}

TEST_CASE("the inference agrees with the table of releases") {
  const auto inferred = [](kafka::Release release) {
    return broker_release([=](int16_t key) { return kafka::kApiReleases[key].max_version(release); });
  };
  CHECK(inferred(kafka::k34) == "3.4");
  CHECK(inferred(kafka::k39) == "3.9");
  CHECK(inferred(kafka::k44) == "4.4");
}

}  // namespace
}  // namespace kz::client
