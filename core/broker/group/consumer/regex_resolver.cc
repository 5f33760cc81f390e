#include "core/broker/group/consumer/regex_resolver.h"

#include <fmt/format.h>

#include <utility>

namespace kz::broker {

RegexResolver::RegexResolver(std::string regex, MetadataImagePtr image, uint64_t acls_version,
                             std::function<bool(std::string_view)> authorized)
    : image_(std::move(image)),
      authorized_(std::move(authorized)),
      next_(image_->topics().begin()),
      resolved_{std::move(regex), {}, {image_->topics_version(), acls_version}} {}

bool RegexResolver::step() {
  constexpr size_t kStepWork = 1'000'000;  // program size times bytes
  if (!regex_) regex_ = kafka::TopicRegex::compile(resolved_.regex);
  if (!*regex_) return false;
  const kafka::TopicRegex& regex = **regex_;
  for (size_t work = 0; work < kStepWork && next_ != image_->topics().end(); ++next_) {
    const std::string& topic = next_->first;
    work += topic.size() * regex.program_size();
    if (regex.matches(topic) && authorized_(topic)) resolved_.topics.push_back(topic);
  }
  return next_ != image_->topics().end();
}

Fallible<ResolvedRegex> RegexResolver::take_result() {
  if (*regex_) return std::move(resolved_);
  return failure(fmt::format("SubscribedTopicRegex `{:.1000}` is not a valid regular expression: {:.1000}.",
                             resolved_.regex, regex_->error().text()));
}

}  // namespace kz::broker
