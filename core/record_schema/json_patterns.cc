#include "core/record_schema/json_patterns.h"

#include <fmt/format.h>
#include <re2/re2.h>

namespace kz::schema {
namespace {

// Rewrites \uXXXX and (?<name>...), which RE2 spells differently.
std::string ecmascript_to_re2(std::string_view pattern) {
  std::string out;
  for (size_t used = 0; !pattern.empty(); pattern.remove_prefix(used)) {
    if (pattern.starts_with("\\u{")) {
      out += "\\x";
      used = 2;
    } else if (pattern.starts_with("\\u") && pattern.size() >= 6) {
      out += fmt::format("\\x{{{}}}", pattern.substr(2, 4));
      used = 6;
    } else if (pattern.starts_with("(?<")) {
      out += "(?P<";
      used = 3;
    } else {
      used = pattern.starts_with('\\') && pattern.size() > 1 ? 2 : 1;
      out += pattern.substr(0, used);
    }
  }
  return out;
}

// Sources: RFC 3339 (dates and times), RFC 1123 (host names), RFC 3986 (addresses and URIs), RFC 6901 (pointers). The
// patterns of email addresses and URIs only check the outline.
std::map<std::string_view, std::string> format_patterns() {
  const std::string leap_year = R"((\d\d(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00))";
  const std::string date =
      R"((\d{4}-((0[1-9]|1[0-2])-(0[1-9]|1\d|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31)|)" + leap_year +
      "-02-29)";
  const std::string time = R"(([01]\d|2[0-3]):[0-5]\d:([0-5]\d|60)(\.\d+)?([Zz]|[+-]([01]\d|2[0-3]):[0-5]\d))";
  const std::string label = R"([a-zA-Z\d]([a-zA-Z\d-]{0,61}[a-zA-Z\d])?)";
  const std::string octet = R"((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d))";
  const std::string ipv4 = fmt::format(R"({0}(\.{0}){{3}})", octet);
  const std::string group = "[[:xdigit:]]{1,4}";
  const std::string last_two = fmt::format("({0}:{0}|{1})", group, ipv4);
  std::string ipv6 = fmt::format("({0}:){{6}}{1}|::({0}:){{5}}{1}", group, last_two);
  for (int before = 0; before <= 6; ++before) {
    const std::string after = before <= 4   ? fmt::format("({}:){{{}}}{}", group, 4 - before, last_two)
                              : before == 5 ? group
                                            : std::string();
    ipv6 += fmt::format("|(({0}:){{0,{1}}}{0})?::{2}", group, before, after);
  }
  const std::string email = R"(("[^"]*"|[^\s@"]+)@[^\s@]+)";
  const std::string scheme = R"([a-zA-Z][a-zA-Z\d+.-]*:)", reference = R"([^\s<>"\\^`{|}]*)";
  const std::string pointer = "(/([^~/]|~[01])*)*";
  const auto whole = [](const std::string& pattern) { return "^(" + pattern + ")$"; };
  return {{"date", whole(date)},
          {"time", whole(time)},
          {"date-time", whole(date + "[Tt]" + time)},
          {"email", whole(email)},
          {"idn-email", whole(email)},
          {"hostname", whole(fmt::format(R"({0}(\.{0})*\.?)", label))},
          {"ipv4", whole(ipv4)},
          {"ipv6", whole(ipv6)},
          {"uri", whole(scheme + reference)},
          {"iri", whole(scheme + reference)},
          {"uri-reference", whole(reference)},
          {"iri-reference", whole(reference)},
          {"json-pointer", whole(pointer)},
          {"relative-json-pointer", whole(R"((0|[1-9]\d*)(#|)" + pointer + ")")},
          {"uuid", whole("[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}")},
          {"idn-hostname", ""},
          {"uri-template", ""},
          {"regex", ""}};
}

}  // namespace

std::optional<bool> JsonPatterns::search(std::string_view pattern, std::string_view text, WorkBudget& budget) const {
  constexpr size_t kPatternBytesMax = 16 << 10, kCachedPatternsMax = 256, kUnitsPerCompiledStep = 64;
  constexpr int64_t kMemoryBytesMax = 32 << 20;  // of each pattern; \p{L}{1,255} needs several MiB
  constexpr int kCachedStepsMax = 4'000'000;
  if (pattern.size() > kPatternBytesMax) return std::nullopt;
  if (!budget.spend(WorkBudget::kPerValue + pattern.size() / 4)) return false;
  auto regex = compiled_.with([&](auto& compiled) {
    const auto found = compiled.find(pattern);
    return found == compiled.end() ? nullptr : found->second;
  });
  if (regex == nullptr) {
    re2::RE2::Options options;
    options.set_log_errors(false);
    options.set_never_capture(true);
    options.set_max_mem(kMemoryBytesMax);
    regex = std::make_shared<const re2::RE2>(ecmascript_to_re2(pattern), options);
    if (!regex->ok()) return std::nullopt;
    budget.spend(kUnitsPerCompiledStep * (pattern.size() + static_cast<size_t>(regex->ProgramSize())));
    compiled_.with([&](auto& compiled) {
      int steps = 0;
      for (const auto& entry : compiled) steps += entry.second->ProgramSize();
      if (compiled.size() >= kCachedPatternsMax || steps > kCachedStepsMax) compiled.clear();
      compiled.emplace(pattern, regex);
    });
  }
  // At worst, each byte runs the whole program. Nearly all patterns need one step of an automaton.
  if (!budget.spend(text.size() * (1 + static_cast<size_t>(regex->ProgramSize()) / 16))) return false;
  return re2::RE2::PartialMatch({text.data(), text.size()}, *regex);
}

std::optional<std::string_view> json_format_pattern(std::string_view format) {
  static const std::map<std::string_view, std::string> kPatterns = format_patterns();
  const auto found = kPatterns.find(format);
  return found == kPatterns.end() ? std::nullopt : std::optional<std::string_view>(found->second);
}

}  // namespace kz::schema
