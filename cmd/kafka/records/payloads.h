// The record values that producer-perf-test sends.
// Source: ProducerPerformance.readPayloadFile, generateRandomPayload @ 3.4.0.
#pragma once
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "cmd/kafka/common/java_random.h"
#include "cmd/kafka_client/client_config.h"
#include "core/bytes/slab.h"

namespace kz::cmd {

// Generates random uppercase letters, randomly chosen entries of a file, or ascending numbers.
class Payloads {
 public:
  static constexpr int64_t kBytesMax = int64_t{256} << 20;  // of one payload, and of a file

  static Payloads of_size(size_t bytes, int64_t seed = 0);
  static Payloads of_numbers();  // "0", "1", ...
  // Fails if the file is unreadable or empty. `delimiter` is a regular expression.
  static std::expected<Payloads, ToolError> of_file(const std::string& path, const std::string& delimiter,
                                                    int64_t seed = 0);
  size_t count() const { return lines_.size(); }  // the number of entries in the file
  // Returns the next value, which is valid until the next call. The first 4 MB of random letters equal those of
  // Apache's tool. After that they are reused at shifted positions, because generating letters costs more than sending
  // them.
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
