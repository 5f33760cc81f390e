// Measures log cleaner throughput on a generated log. Prints one line of JSON.
// Usage: kz_log_cleaner DIRECTORY RECORDS KEYS SIZE [CODEC]. It creates DIRECTORY; the caller must remove it.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <random>
#include <string>

#include "core/kafka/record/builder.h"
#include "storage/kafka/cleaner.h"

using namespace kz;

namespace {

constexpr int64_t kTime = 1'700'000'000'000;
constexpr int64_t kBatch = 100;

[[noreturn]] void give_up(const char* why) {
  std::fprintf(stderr, "kz_log_cleaner: %s\n", why);
  std::exit(1);
}

// Appends records of `size` bytes with random keys and random values.
void fill(storage::Log& log, int64_t records, uint64_t keys, size_t size, kafka::Codec codec) {
  std::mt19937_64 random(1);
  std::string noise(size_t{1} << 20, '\0');
  for (char& c : noise) c = static_cast<char>(random());
  kafka::BatchBuilder batch({.codec = codec});
  for (int64_t i = 0; i < records; ++i) {
    const std::string key = "key-" + std::to_string(random() % keys);
    const size_t value = size > key.size() ? size - key.size() : 0;
    batch.append(kTime + i / 1000, as_bytes(key),
                 as_bytes(std::string_view(noise).substr(random() % (noise.size() - value), value)));
    if (batch.count() < kBatch && i + 1 < records) continue;
    const auto done = [](const AppendResult& r) {
      if (!r) give_up(r.error().message.c_str());
    };
    log.append_as_leader(batch.finish(), 0, AppendOrigin::kClient, 9, {{}, kTime}, done);
  }
  log.set_high_watermark(log.log_end_offset());
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 5) give_up("usage: kz_log_cleaner DIRECTORY RECORDS KEYS SIZE [CODEC]");
  const auto codec = kafka::codec_from_name(argc > 5 ? argv[5] : "none");
  if (!codec) give_up("unknown codec");
  LogConfig config;
  config.compact = true;
  config.segment_bytes = 256 << 20;
  storage::LogManagerOptions options;
  options.dirs = {argv[1]};
  options.defaults = config;
  options.background = false;
  storage::LogManager logs(storage::posix_fs(), options);
  if (!logs.open() || !logs.load()) give_up("cannot open the log directory");
  const TopicPartition tp{"t", 0};
  if (!logs.get_or_create(tp, config, {}, true)) give_up("cannot create the log");
  const auto log = logs.find_log(tp);
  fill(*log, std::atoll(argv[2]), std::strtoull(argv[3], nullptr, 10), std::strtoull(argv[4], nullptr, 10), *codec);
  if (!log->flush()) give_up("cannot flush the log");

  const int64_t before = log->size_bytes();
  const int64_t active = log->segments().view().segments.back()->size();
  const auto cleaner =
      std::make_shared<storage::LogCleaner>(storage::posix_fs(), logs, storage::CleanerOptions{}, 1, false);
  cleaner->load();
  const auto begun = std::chrono::steady_clock::now();
  const std::clock_t cpu = std::clock();
  cleaner->wake_workers();
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count();
  const double megabytes = static_cast<double>(before - active) / (1 << 20);
  std::printf("{\"mb\": %.1f, \"mb_left\": %.1f, \"seconds\": %.3f, \"mb_per_second\": %.1f, \"cpu_seconds\": %.3f}\n",
              megabytes, static_cast<double>(log->size_bytes() - active) / (1 << 20), seconds, megabytes / seconds,
              static_cast<double>(std::clock() - cpu) / CLOCKS_PER_SEC);
  return 0;
}
