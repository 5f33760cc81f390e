#include "core/text/java_regex_syntax.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/result.h"
#include "core/text/number.h"
#include "core/text/unicode.h"

namespace kz {
namespace {

using namespace std::string_view_literals;

constexpr char32_t kCodePointMax = 0x10FFFF;
constexpr std::u32string_view kLineEnds = U"\n\r\u0085\u2028\u2029";
// Java's $ and \Z also match before a final line terminator.
constexpr std::u32string_view kEndOfInput = U"(?=(?:\r\n|[\n\r\u0085\u2028\u2029])?\\z)";

// The predefined and the POSIX classes, as pairs of first and last code point.
constexpr std::pair<std::string_view, std::u32string_view> kNamedClasses[] = {
    {"\\d", U"09"},
    {"\\s", U"\t\r  "},
    {"\\w", U"09AZ__az"},
    {"\\h", U"\t\t  \u00A0\u00A0\u1680\u1680\u180E\u180E\u2000\u200A\u202F\u202F\u205F\u205F\u3000\u3000"},
    {"\\v", U"\n\r\u0085\u0085\u2028\u2029"},
    {"Lower", U"az"},
    {"Upper", U"AZ"},
    {"ASCII", U"\0\x7F"sv},
    {"Alpha", U"AZaz"},
    {"Digit", U"09"},
    {"Alnum", U"09AZaz"},
    {"Punct", U"!/:@[`{~"},
    {"Graph", U"!~"},
    {"Print", U" ~"},
    {"Blank", U"\t\t  "},
    {"Cntrl", U"\0\x1F\x7F\x7F"sv},
    {"XDigit", U"09AFaf"},
    {"Space", U"\t\r  "},
};

// The members of a named class or of a general category ("L", "IsLu"), in the form of kNamedClasses. Empty: unknown.
std::u32string class_ranges(std::string_view name) {
  for (const auto& [known, ranges] : kNamedClasses) {
    if (name == known) return std::u32string(ranges);
  }
  if (name.starts_with("Is")) name.remove_prefix(2);
  std::u32string out;
  if (name.empty() || name.size() > 2) return out;
  for (char32_t code = 0; code <= kCodePointMax; ++code) {
    if (!general_category(code).starts_with(name)) continue;
    if (out.empty() || out.back() + 1 != code) out.append(2, code);
    out.back() = code;
  }
  return out;
}

std::u32string complement(std::u32string_view ranges) {
  std::u32string out;
  char32_t next = 0;
  for (size_t i = 0; i < ranges.size(); i += 2) {
    if (ranges[i] > next) out += {next, static_cast<char32_t>(ranges[i] - 1)};
    next = ranges[i + 1] + 1;
  }
  if (next <= kCodePointMax) out += {next, kCodePointMax};
  return out;
}

class RegexTranslator {
 public:
  explicit RegexTranslator(std::u32string_view pattern) : rest_(pattern) {}

  Fallible<std::u32string> translate() {
    while (!rest_.empty()) {
      const char32_t c = take();
      KZ_RETURN_IF_ERROR(c == '\\' ? escape() : in_class_ ? class_member(c) : plain(c));
    }
    return std::move(out_);
  }

 private:
  char32_t take() {
    const char32_t c = rest_.front();
    rest_.remove_prefix(1);
    return c;
  }
  bool take(std::u32string_view expected) {
    if (!rest_.starts_with(expected)) return false;
    rest_.remove_prefix(expected.size());
    return true;
  }
  // Consumes `size` code points. Returns an empty view if fewer remain.
  std::u32string_view take_exactly(size_t size) {
    const std::u32string_view part = rest_.substr(0, size <= rest_.size() ? size : 0);
    rest_.remove_prefix(part.size());
    return part;
  }
  // Consumes the input up to and including `end`, and returns the part before `end`.
  std::u32string_view take_until(std::u32string_view end) {
    const std::u32string_view part = take_exactly(std::min(rest_.size(), rest_.find(end)));
    take(end);
    return part;
  }

  void literal(char32_t c) { out_ += decode_utf8(fmt::format("\\x{{{:x}}}", static_cast<uint32_t>(c))); }

  Fallible<void> plain(char32_t c) {
    if (c == '.' && !dot_all_) {
      ((out_ += U"[^") += kLineEnds) += U']';
    } else if (c == '$' && !multiline_) {
      out_ += kEndOfInput;
    } else {
      out_ += c;
    }
    if (c == '[') {
      in_class_ = true;
      if (take(U"^")) out_ += U'^';
      if (take(U"]")) literal(']');
    }
    if (c == '(' && rest_.starts_with('*')) return failure("nothing to repeat in front of *");
    return c == '(' && take(U"?") ? group() : Fallible<void>();
  }

  Fallible<void> class_member(char32_t c) {
    if (c == '[') return failure("a character class within a class is not supported");
    if (c == '&' && rest_.starts_with('&')) return failure("&& in a character class is not supported");
    in_class_ = c != ']';
    out_ += c;
    return {};
  }

  // Called after "(?" was consumed.
  Fallible<void> group() {
    out_ += U'?';
    if (rest_.empty() || U":=!<>"sv.contains(rest_.front())) return {};
    const std::u32string_view flags = rest_.substr(0, rest_.find_first_of(U":)"));
    if (flags.find_first_not_of(U"ims-") != std::u32string_view::npos) {
      return failure("(?" + encode_utf8(flags) + ") is not supported; the flags are i, m and s");
    }
    dot_all_ = dot_all_ || flags.contains('s');
    multiline_ = multiline_ || flags.contains('m');
    return {};
  }

  Fallible<void> escape() {
    if (rest_.empty()) return failure("a backslash at the end");
    const char32_t c = take();
    if (U"dshvwDSHVW"sv.contains(c)) return named_class({'\\', static_cast<char>(c | 0x20)}, c < 'a');
    switch (c) {
      case 'p':
      case 'P':
        return named_class(encode_utf8(take(U"{") ? take_until(U"}") : take_exactly(1)), c == 'P');
      case 'Q':
        for (const char32_t quoted : take_until(U"\\E")) literal(quoted);
        return {};
      case 'u':
        return numbered(take_exactly(4), 16);
      case 'x':
        return numbered(take(U"{") ? take_until(U"}") : take_exactly(2), 16);
      case '0': {
        const std::u32string_view head = rest_.substr(0, !rest_.empty() && rest_.front() <= '3' ? 3 : 2);
        return numbered(take_exactly(head.substr(0, head.find_first_not_of(U"01234567")).size()), 8);
      }
      case 'Z':
        out_ += kEndOfInput;
        return {};
      default:
        break;
    }
    const bool alphanumeric = (c >= '0' && c <= '9') || (c < 0x80 && (c | 0x20) >= 'a' && (c | 0x20) <= 'z');
    if (!alphanumeric) {
      literal(c);  // Boost reads \< \> \` and \' as anchors
    } else if (U"tnrfae"sv.contains(c) || (!in_class_ && U"123456789kbBAGzR"sv.contains(c))) {
      out_ += {U'\\', c};
    } else {
      return failure(fmt::format("\\{} is not supported", static_cast<char>(c)));
    }
    return {};
  }

  Fallible<void> numbered(std::u32string_view number, int base) {
    const auto code = parse_integer<uint32_t>(encode_utf8(number), base);
    if (!code || *code > kCodePointMax || general_category(*code) == "Cs") {
      return failure("a \\u, \\x or \\0 escape is not the number of a character");
    }
    literal(*code);
    return {};
  }

  // Expands the class to explicit ranges, so the result does not depend on the locale or on Boost's class definitions.
  Fallible<void> named_class(const std::string& name, bool negated) {
    std::u32string ranges = class_ranges(name);
    if (ranges.empty()) return failure("\\p{" + name + "} is not supported");
    if (negated && in_class_) ranges = complement(ranges);
    if (!in_class_) out_ += negated ? U"[^" : U"[";
    for (size_t i = 0; i < ranges.size(); i += 2) {
      literal(ranges[i]);
      out_ += U'-';
      literal(ranges[i + 1]);
    }
    if (!in_class_) out_ += U']';
    if (in_class_ && take(U"-")) literal('-');  // as in [\w-.]
    return {};
  }

  std::u32string_view rest_;
  std::u32string out_;
  bool in_class_ = false;
  // Set after an s or m flag was seen. From then on, . and $ are left to Boost, which tracks the flag's scope.
  bool dot_all_ = false, multiline_ = false;
};

}  // namespace

Fallible<std::u32string> translate_java_regex(std::string_view pattern) {
  const std::u32string decoded = decode_utf8(pattern);
  return RegexTranslator(decoded).translate();
}

}  // namespace kz
