// TopicRegex: the regular expression of a subscription in the consumer protocol (KIP-848), in RE2's syntax. Immutable.
#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "core/base/failure.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace kz::kafka {

class TopicRegex {
 public:
  static constexpr size_t kMemoryBytes = 1 << 20;  // the limit for the compiled expression

  // The error does not repeat the expression. The common ones have the wording of RE2/J, which Apache Kafka uses.
  static Fallible<TopicRegex> compile(std::string text);
  bool matches(std::string_view topic) const;
  // In the worst case, matching takes time proportional to this for each byte of the name.
  size_t program_size() const;

 private:
  std::shared_ptr<const re2::RE2> regex_;
};

}  // namespace kz::kafka
