#include "cmd/checks/known_errors.h"

#include <algorithm>

#include "cmd/checks/error_causes.h"
#include "core/kafka/error.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

bool has_any(std::string_view line, std::string_view texts) {
  while (!texts.empty()) {
    const size_t end = std::min(texts.find('|'), texts.size());
    if (line.find(texts.substr(0, end)) != std::string_view::npos) return true;
    texts.remove_prefix(std::min(end + 1, texts.size()));
  }
  return false;
}

const KnownError* known_error_of(std::string_view line) {
  for (const KnownError& e : known_errors()) {
    if (has_any(line, e.has) && line.find(e.also) != std::string_view::npos) return &e;
  }
  return nullptr;
}

// Finds a Kafka protocol error by its name or its Java exception. The longest match wins.
Findings protocol_error_in(std::string_view text) {
  constexpr int kCodes = 130;
  kafka::ErrorCode found = kafka::ErrorCode::kNone;
  size_t length = 0;
  for (int i = -1; i < kCodes; ++i) {
    const auto code = static_cast<kafka::ErrorCode>(i);
    if (code == kafka::ErrorCode::kNone) continue;
    std::string_view exception = kafka::error_exception(code);
    exception.remove_prefix(exception.rfind('.') + 1);
    for (const std::string_view name : {kafka::error_name(code), exception}) {
      if (name.size() <= length || text.find(name) == std::string_view::npos) continue;
      found = code;
      length = name.size();
    }
  }
  if (length == 0) return {};
  std::string_view message = kafka::error_message(found);
  if (message.ends_with('.')) message.remove_suffix(1);
  const bool retriable = kafka::error_retriable(found);
  return {Finding::of(retriable ? Level::kWarning : Level::kProblem, "protocol_error", "",
                      {{"error", kafka::error_name(found)}, {"message", message}, {"retriable", retriable}})};
}

}  // namespace

Findings known_errors_in(std::string_view text, const std::string& name) {
  struct Seen {
    const KnownError* error;
    size_t line;
    size_t count;
    size_t last;
  };
  std::vector<Seen> seen;
  size_t number = 0;
  size_t started = 0;  // the line number of the last successful broker start
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    ++number;
    if (const KnownError* error = known_error_of(line); error != nullptr) {
      auto before = std::find_if(seen.begin(), seen.end(), [&](const Seen& s) { return s.error->code == error->code; });
      if (before == seen.end()) before = seen.insert(before, {error, number, 0, 0});
      ++before->count;
      before->last = number;
    } else if (line.find("started (kafka.server.KafkaServer)") != std::string_view::npos) {
      started = number;
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  Findings out;
  for (const Seen& s : seen) {
    std::string where = name.empty() ? "" : name + ":" + std::to_string(s.line);
    if (s.count > 1) {
      append_separated(where, " and ", std::to_string(s.count - 1) + (s.count == 2 ? " more line" : " more lines"));
    }
    const bool past = s.last < started && !s.error->survives_restart;
    if (past) append_separated(where, "; ", "the broker has since started successfully");
    out.push_back(Finding::of(past ? Level::kNote : s.error->level, std::string(s.error->code), std::move(where)));
  }
  return out;
}

Findings explain_message(std::string_view text) {
  Findings out = known_errors_in(text, "");
  if (out.empty()) out = protocol_error_in(text);
  if (out.empty()) {
    out.push_back(Finding::note("message_unknown", ""));
  }
  return out;
}

bool names_error(std::string_view word) {
  if (word.find('/') != std::string_view::npos) return false;
  while (word.ends_with(':') || word.ends_with('.')) word.remove_suffix(1);
  const bool code = word.find('_') != std::string_view::npos &&
                    std::all_of(word.begin(), word.end(), [](char c) { return c == '_' || (c >= 'A' && c <= 'Z'); });
  return code || word.ends_with("Exception") || word.ends_with("Error") || word == "OOMKilled";
}

}  // namespace kz::cmd
