#include "cmd/kafka/records/consumer_meter.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "cmd/cli/command.h"
#include "cmd/kafka/records/java_date.h"

namespace kz::cmd {
namespace {

// Like "%.4f" in java.util.Formatter.
std::string fixed4(double value) {
  if (std::isfinite(value)) return fmt::format("{:.4f}", value);
  return std::isnan(value) ? "NaN" : value < 0 ? "-Infinity" : "Infinity";
}

constexpr double kMb = 1024.0 * 1024.0;

}  // namespace

bool ConsumerMeter::run() {
  reported_at_ = wall_ms();
  int64_t last = reported_at_, now = reported_at_;
  const bool ages_wanted = plan_.format != Format::kClassic;
  while (total_.records < plan_.records && now - last <= plan_.timeout_ms) {
    client::FetchedChunk chunk;
    client::ConsumerFailure failure;
    const RecordSource::PollStatus got = source_.next(chunk, failure, 100);
    now = wall_ms();
    if (got == RecordSource::PollStatus::kNothing) continue;
    if (got == RecordSource::PollStatus::kGroupChange) {
      on_change(source_.take_change());
      continue;
    }
    if (got == RecordSource::PollStatus::kWrongPeer) {
      report_peer_problem(source_.wrong_peer());
      return false;
    }
    if (got == RecordSource::PollStatus::kFailure) {
      report({failure.exception, failure.message});
      return false;
    }
    const int64_t before = total_.records;
    const auto count = [&](const client::ConsumedRecord& r) {
      if (total_.records >= plan_.records) return false;
      ++total_.records;
      total_.bytes += static_cast<int64_t>(r.key.size() + r.value.size());
      if (ages_wanted && r.timestamp >= 0) age_.add(std::max<int64_t>(now - r.timestamp, 0) * 1000);
      return true;
    };
    const auto intact = source_.read(chunk, reader_, {count, [] { return true; }});
    if (!intact) {
      report(caused_by_text({"org.apache.kafka.common.KafkaException",
                             "Received exception when fetching the next record from " + chunk.tp.text() +
                                 ". If needed, please seek past the record to continue consumption."},
                            "org.apache.kafka.common.KafkaException: " + intact.error().text()));
      return false;
    }
    if (total_.records > before) last = now;
    if (now - reported_at_ >= plan_.interval_ms) progress(now);
  }
  return true;
}

void ConsumerMeter::on_change(const RecordSource::GroupChange& change) {
  if (!change.revoked) return join_.assigned();
  join_.revoked();
  source_.resume_rebalance();
}

void ConsumerMeter::progress(int64_t now) {
  const int64_t join_ms = join_.take_recent();
  if (plan_.detailed && plan_.format == Format::kClassic) {
    const auto elapsed = static_cast<double>(now - reported_at_);
    const int64_t fetch_ms = now - reported_at_ - join_ms;
    const double mb = static_cast<double>(total_.bytes - reported_.bytes) / kMb;
    const auto records = static_cast<double>(total_.records - reported_.records);
    const auto rate = [&](double amount) {
      return fetch_ms <= 0 ? 0.0 : 1000.0 * amount / static_cast<double>(fetch_ms);
    };
    out_.line(fmt::format("{}, 0, {}, {}, {}, {}, {}, {}, {}, {}", *java_date(plan_.date_format, now),
                          fixed4(static_cast<double>(total_.bytes) / kMb), fixed4(1000.0 * mb / elapsed),
                          total_.records, fixed4(1000.0 * records / elapsed), join_ms, fetch_ms, fixed4(rate(mb)),
                          fixed4(rate(records))));
    out_.flush();
  }
  reported_at_ = now;
  reported_ = total_;
}

void ConsumerMeter::print(int64_t start, int64_t end) const {
  const int64_t join_ms = join_.all();
  const double seconds = static_cast<double>(end - start) / 1000;
  const int64_t fetch_ms = end - start - join_ms;
  const double fetch_seconds = static_cast<double>(fetch_ms) / 1000;
  const double mb = static_cast<double>(total_.bytes) / kMb;
  const auto records = static_cast<double>(total_.records);
  if (plan_.format == Format::kClassic) {
    out_.line(fmt::format("{}, {}, {}, {}, {}, {}, {}, {}, {}, {}", *java_date(plan_.date_format, start),
                          *java_date(plan_.date_format, end), fixed4(mb), fixed4(mb / seconds), total_.records,
                          fixed4(records / seconds), join_ms, fetch_ms, fixed4(mb / fetch_seconds),
                          fixed4(records / fetch_seconds)));
    return;
  }
  static constexpr Column kColumns[] = {{"records"},
                                        {"mb"},
                                        {"seconds"},
                                        {"records_per_sec"},
                                        {"mb_per_sec"},
                                        {"join_ms"},
                                        {"fetch_ms"},
                                        {"fetch_records_per_sec"},
                                        {"fetch_mb_per_sec"},
                                        {.key = "record_age_avg_ms", .wide = true},
                                        {.key = "record_age_p50_ms", .wide = true},
                                        {.key = "record_age_p95_ms", .wide = true},
                                        {.key = "record_age_p99_ms", .wide = true},
                                        {.key = "record_age_p999_ms", .wide = true},
                                        {.key = "record_age_max_ms", .wide = true}};
  const auto finite = [](double value) { return std::isfinite(value) ? rounded(value) : 0.0; };
  Rows rows(plan_.format, kColumns);
  rows.add(total_.records, rounded(mb), seconds, finite(records / seconds), finite(mb / seconds), join_ms, fetch_ms,
           finite(records / fetch_seconds), finite(mb / fetch_seconds), rounded(age_.mean_ms()), age_.quantile_ms(0.5),
           age_.quantile_ms(0.95), age_.quantile_ms(0.99), age_.quantile_ms(0.999), age_.max_ms());
  rows.print(out_);
}

}  // namespace kz::cmd
