// Finds the topics that match a subscription's regular expression, in RE2's syntax. The work can take long, so it is
// done in steps, outside the group's lock. Source: GroupMetadataManager.refreshRegularExpressions @ 4.4.0.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/broker/metadata_image.h"
#include "core/kafka/topic_regex.h"

namespace kz::broker {

// The state of the cluster that a regular expression was matched against. Both numbers only increase.
struct RegexInputVersion {
  uint64_t topics = 0;  // MetadataImage::topics_version()
  uint64_t acls = 0;    // Authorizer::version()
  friend bool operator==(const RegexInputVersion&, const RegexInputVersion&) = default;
};

struct ResolvedRegex {
  std::string regex;
  std::vector<std::string> topics;  // sorted
  RegexInputVersion version;
};

// Not thread-safe, but consecutive calls may come from different threads.
class RegexResolver {
 public:
  // `authorized` tells whether the subscriber may describe a topic. Read `acls_version` before it is first called.
  RegexResolver(std::string regex, MetadataImagePtr image, uint64_t acls_version,
                std::function<bool(std::string_view topic)> authorized);

  // Does some milliseconds of work. Returns true if there is more to do.
  bool step();
  // Call it once, after the last step. The error is the message for INVALID_REGULAR_EXPRESSION.
  Fallible<ResolvedRegex> take_result();

 private:
  const MetadataImagePtr image_;
  const std::function<bool(std::string_view)> authorized_;
  MetadataImage::Topics::const_iterator next_;
  std::optional<Fallible<kafka::TopicRegex>> regex_;  // null before the first step
  ResolvedRegex resolved_;
};

}  // namespace kz::broker
