#include "core/kafka/topic_regex.h"

#include <re2/re2.h>

#include <utility>

namespace kz::kafka {

Fallible<TopicRegex> TopicRegex::compile(std::string text) {
  constexpr size_t kProgramSizeMax = 10'000;
  constexpr std::pair<RE2::ErrorCode, const char*> kWordings[] = {
      {RE2::ErrorMissingBracket, "missing closing ]"},
      {RE2::ErrorMissingParen, "missing closing )"},
      {RE2::ErrorBadPerlOp, "invalid or unsupported Perl syntax"},
      {RE2::ErrorBadEscape, "invalid escape sequence"},
      {RE2::ErrorRepeatOp, "invalid nested repetition operator"}};
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(kMemoryBytes);
  TopicRegex out;
  out.regex_ = std::make_shared<const RE2>(text, options);
  // RE2/J accepts (?<name>...), and RE2 only since 2023.
  if (out.regex_->error_code() == RE2::ErrorBadPerlOp && RE2::GlobalReplace(&text, R"(\(\?(<\w+>))", R"((?P\1)") > 0)
    out.regex_ = std::make_shared<const RE2>(text, options);
  for (const auto& [code, wording] : kWordings) {
    if (out.regex_->error_code() == code) return failure(wording);
  }
  if (!out.regex_->ok()) return failure(out.regex_->error());
  if (out.program_size() > kProgramSizeMax) return failure("it is too complex");
  return out;
}

bool TopicRegex::matches(std::string_view topic) const { return RE2::FullMatch({topic.data(), topic.size()}, *regex_); }

size_t TopicRegex::program_size() const { return static_cast<size_t>(regex_->ProgramSize()); }

}  // namespace kz::kafka
