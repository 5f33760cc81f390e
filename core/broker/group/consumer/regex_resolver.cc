#include "core/broker/group/consumer/regex_resolver.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <utility>

namespace kz::broker {
namespace {

// In the worst case, RE2 takes time proportional to the program size for each byte of input.
constexpr int kTopicRegexProgramSizeMax = 10'000;
constexpr size_t kTopicRegexStepWork = 1'000'000;  // program size times bytes

RE2::Options topic_regex_options() {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(RegexResolver::kMemoryBytes);
  return options;
}

// The most common errors have the wording of RE2/J, which Apache Kafka uses.
std::string topic_regex_error(const RE2& regex) {
  if (regex.error_code() == RE2::ErrorMissingBracket) return "missing closing ]";
  if (regex.error_code() == RE2::ErrorMissingParen) return "missing closing )";
  if (regex.error_code() == RE2::ErrorBadPerlOp) return "invalid or unsupported Perl syntax";
  return regex.ok() ? "it is too complex" : regex.error();
}

}  // namespace

struct RegexResolver::Program {
  explicit Program(const std::string& text) : regex(text, topic_regex_options()) {}
  RE2 regex;
};

RegexResolver::RegexResolver(std::string regex, MetadataImagePtr image, uint64_t acls_version,
                             std::function<bool(std::string_view)> authorized)
    : image_(std::move(image)),
      authorized_(std::move(authorized)),
      next_(image_->topics().begin()),
      resolved_{std::move(regex), {}, {image_->topics_version(), acls_version}} {}

RegexResolver::~RegexResolver() = default;

bool RegexResolver::step() {
  if (!program_) program_ = std::make_unique<Program>(resolved_.regex);
  const RE2& regex = program_->regex;
  if (!regex.ok() || regex.ProgramSize() > kTopicRegexProgramSizeMax) {
    error_ = fmt::format("SubscribedTopicRegex `{:.1000}` is not a valid regular expression: {:.1000}.",
                         resolved_.regex, topic_regex_error(regex));
    return false;
  }
  for (size_t work = 0; work < kTopicRegexStepWork && next_ != image_->topics().end(); ++next_) {
    const std::string& topic = next_->first;
    work += topic.size() * static_cast<size_t>(regex.ProgramSize());
    if (RE2::FullMatch(topic, regex) && authorized_(topic)) resolved_.topics.push_back(topic);
  }
  return next_ != image_->topics().end();
}

Fallible<ResolvedRegex> RegexResolver::take_result() {
  if (!error_.empty()) return failure(std::move(error_));
  return std::move(resolved_);
}

}  // namespace kz::broker
