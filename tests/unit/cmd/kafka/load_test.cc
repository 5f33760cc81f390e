// The performance test tools: payloads, latency statistics and output.
#include <doctest/doctest.h>

#include <cstdlib>
#include <ctime>

#include "cmd/kafka/records/java_date.h"
#include "cmd/kafka/records/load_stats.h"
#include "cmd/kafka/records/payloads.h"

namespace kz::cmd {

TEST_CASE("random payloads are those of java.util.Random with seed 0") {
  JavaRandom random(0);
  CHECK(random.next_int(10) == 0);  // new Random(0): 0, 8, 9, 7
  CHECK(random.next_int(10) == 8);
  CHECK(random.next_int(10) == 9);
  CHECK(random.next_int(16) == 9);
  Payloads payloads = Payloads::of_size(8);
  const std::string first(as_text(payloads.next())), second(as_text(payloads.next()));
  CHECK(first == "SSXVNJHP");
  CHECK(second != first);
  Payloads large = Payloads::of_size(size_t{5} << 20);
  CHECK(large.next().size() == size_t{5} << 20);
  CHECK(Payloads::of_size(0).next().empty());
  CHECK(as_text(Payloads::of_size(8, 1).next()) != first);
  Payloads numbers = Payloads::of_numbers();
  CHECK(as_text(numbers.next()) == "0");
  CHECK(as_text(numbers.next()) == "1");
}

TEST_CASE("latency quantiles are accurate to about one percent") {
  LatencyHistogram h;
  for (int64_t us = 1; us <= 100000; ++us) h.add(us);
  CHECK(h.count() == 100000);
  CHECK(h.mean_ms() == doctest::Approx(50.0005));
  CHECK(h.max_ms() == 100);
  for (const double part : {0.001, 0.5, 0.95, 0.99, 0.999})
    CHECK(h.quantile_ms(part) == doctest::Approx(100 * part).epsilon(0.016));
  LatencyHistogram other;
  other.add(200000);
  h.add(other);
  CHECK(h.quantile_ms(1) == 200);
  CHECK(LatencyHistogram().quantile_ms(0.5) == 0);
  LatencyHistogram old;  // 300-year latencies, whose sum overflows 64 bits
  for (int i = 0; i < 1000; ++i) old.add(9'460'800'000'000'000);
  CHECK(old.mean_ms() == doctest::Approx(9'460'800'000'000.0));
}

TEST_CASE("the lines of kafka-producer-perf-test") {
  LoadStats part{.records = 1000, .bytes = 1048576, .seconds = 2};
  for (int i = 0; i < 1000; ++i) part.latency.add(i < 950 ? 2500 : 40000);
  CHECK(window_line(part) ==
        "1000 records sent, 500.0 records/sec (0.50 MB/sec), 4.4 ms avg latency, 40.0 ms max latency.");
  CHECK(total_line(part) ==
        "1000 records sent, 500.000000 records/sec (0.50 MB/sec), 4.38 ms avg latency, 40.00 ms max latency, 2 ms "
        "50th, 40 ms 95th, 40 ms 99th, 40 ms 99.9th.");
}

TEST_CASE("dates by the patterns of SimpleDateFormat") {
  setenv("TZ", "UTC", 1);
  tzset();
  const auto date = [](const char* pattern) { return java_date(pattern, 1675764672045).value_or("refused"); };
  CHECK(date("yyyy-MM-dd HH:mm:ss:SSS") == "2023-02-07 10:11:12:045");
  CHECK(date("d.M.yy h 'o''clock' a, EEE EEEE MMM") == "7.2.23 10 o'clock AM, Tue Tuesday Feb");
  CHECK(date("HH:mmX Z") == "10:11Z +0000");
  CHECK(java_date("b", 0).error().text() == "Illegal pattern character 'b'");
  CHECK(java_date("'x", 0).error().text() == "Unterminated quote");
}

}  // namespace kz::cmd
