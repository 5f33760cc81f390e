#include <doctest/doctest.h>

#include <random>

#include "core/record_schema/fields.h"

namespace kz::schema {
namespace {

// "yes", "no" or "unknown".
std::string judge_condition(std::string_view condition, std::string_view value) {
  RecordFields record(std::nullopt, value);
  const Fallible<bool> accepted = FieldCondition::parse(condition).value().accepts(record);
  return !accepted ? "unknown" : *accepted ? "yes" : "no";
}

TEST_CASE("A condition compares times as instants") {
  constexpr std::string_view kTimes =
      R"({"at":"2024-05-01T12:00:00.500Z","local":"2024-05-01T12:00:00.000","clock":"16:30:00.000","ms":1714564800500})";
  for (const char* text : {"at >= 2024-05-01T12:00:00Z", "at = 2024-05-01T14:00:00.5+02:00",
                           "at < 2024-05-01T08:00-0430", "at > 2024-05-01", R"(at < "2024-05-01 12:01")",
                           "at > 2024-05", "local = 2024-05-01T12:00", "clock <= 16:30", "at < 9999-12-31"}) {
    CHECK_MESSAGE(judge_condition(text, kTimes) == "yes", std::string(text));
  }
  for (const char* text : {"at <= 2024-05-01T12:00:00Z", "at > 2024-05-01T11:00-02", "clock > 16:30:00"})
    CHECK_MESSAGE(judge_condition(text, kTimes) == "no", std::string(text));
  for (const char* text :
       {"at >= 1714564800000", "ms >= 2024-05-01", "local > 2024-05-01T00:00Z", "at > 11:00", "ms > 1,000"})
    CHECK_MESSAGE(judge_condition(text, kTimes) == "unknown", std::string(text));
}

TEST_CASE("A time is never ordered as text against something else") {
  for (const char* text : {"at >= 2024-05-01T9:00", "at >= 2024-5-1", "at > 1h"})
    CHECK_MESSAGE(judge_condition(text, R"({"at":"2024-05-01T12:00:00Z"})") == "unknown", std::string(text));
  const auto after_one = [](const std::string& at) {
    return judge_condition("at > 2024-05-01T13:00Z", R"({"at":")" + at + "\"}");
  };
  CHECK(after_one("2024-05-01T14:00:00+02:00[Europe/Paris]") == "no");
  CHECK(after_one("2024-05-01 14:00:00,123 +0000") == "yes");
  CHECK(after_one("2024-05-01 14:00 UTC") == "yes");
  CHECK(after_one("05/01/2024") == "unknown");
  CHECK(after_one("never") == "no");
  CHECK(judge_condition("id = 5", "\xEF\xBB\xBF{\"id\":5}") == "yes");
}

TEST_CASE("Members that are not wanted are checked and left out") {
  const std::vector<std::string> wanted{"b", "d"};
  const auto kept = [&](std::string_view text) {
    return Json::parse(text, wanted).transform(&Json::serialize).value_or("error");
  };
  CHECK(kept(R"({"a":{"b":[1,{"d":"x\n"}]},"b":{"a":2},"c":"text","d":[],"e":null})") == R"({"b":{"a":2},"d":[]})");
  CHECK(kept(R"([{"a":1}])") == R"([{"a":1}])");
  CHECK(kept(R"({"b":1,"a":[1,]})") == "error");
}

TEST_CASE("Times in any two zones have the order of their instants") {
  std::mt19937_64 random(1);
  const auto in_some_zone = [&](int64_t time_ms) {
    const int64_t hours = static_cast<int64_t>(random() % 47) - 23;
    const auto text = time_text({TimeType::Kind::kLocalTimestamp, 3}, time_ms + hours * 3'600'000);
    return TimeValue::parse(fmt::format("{}{:+03}:00", text.value(), hours)).value();
  };
  for (int i = 0; i < 2000; ++i) {
    const auto a = static_cast<int64_t>(random() >> 22), b = a + (static_cast<int64_t>(random()) >> (24 + i % 40));
    CHECK((in_some_zone(a).compare(in_some_zone(b)).value() == (a <=> b)));
  }
}

TEST_CASE("A condition reads NaN and Infinity, and cannot judge broken JSON") {
  constexpr std::string_view kPython = R"({"s":"a \"NaN\"","id":5,"nan":NaN,"low":-Infinity,"high":Infinity})";
  for (const char* text : {"id = 5", "nan = NaN", "low < -1e300", "high > 1e300", R"(s = "a \"NaN\"")"})
    CHECK_MESSAGE(judge_condition(text, kPython) == "yes", std::string(text));
  CHECK(judge_condition("nan < 1", kPython) == "no");
  CHECK(judge_condition("id = 5", R"({"id":5,"cut)") == "unknown");
  CHECK(judge_condition("id != 5", R"([{'id':5}])") == "unknown");
  CHECK(judge_condition("id = 5", "[INFO] plain text") == "no");
  CHECK(judge_condition("@value ~ cut", R"({"cut)") == "yes");
}

}  // namespace
}  // namespace kz::schema
