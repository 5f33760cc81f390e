// What producer-perf-test sends. Source: ProducerPerformance.readPayloadFile, generateRandomPayload @ 3.4.0.
#pragma once
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "cmd/kafka/common/client_config.h"
#include "cmd/kafka/records/java_random.h"
#include "core/bytes/slab.h"

namespace kz::cmd {

// The records that are sent: random capital letters, lines of a file in random order, or numbers.
class Payloads {
 public:
  static Payloads of_size(size_t bytes, int64_t seed = 0);
  static Payloads of_numbers();  // "0", "1", ...
  // Java's exception for a file that cannot be used.
  static std::expected<Payloads, JavaException> of_file(const std::string& path, const std::string& delimiter,
                                                   int64_t seed = 0);
  size_t count() const { return lines_.size(); }  // of a file
  // Until the next call. The first ones are byte for byte the original's; making new ones for each record would cost
  // more than sending them, so that letters repeat after some megabytes, cut at other places.
  Bytes next();

 private:
  explicit Payloads(int64_t seed) : random_(seed) {}
  JavaRandom random_;
  std::vector<std::string> lines_;
  std::string letters_;
  size_t size_ = 0;
  size_t at_ = 0;
  size_t round_ = 0;
  std::optional<int64_t> number_;
};

}  // namespace kz::cmd
