#include "core/text/copy_mistakes.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "core/text/edit_distance.h"
#include "core/text/join.h"
#include "core/text/latin1.h"
#include "core/text/text.h"
#include "core/text/trailing_comment.h"
#include "core/text/unicode.h"

namespace kz {
namespace {

struct Lookalike {
  char32_t first, last;
  char ascii;  // 0 if the character has no replacement
  const char* name;
};
constexpr Lookalike kLookalikes[] = {
    {0x000D, 0x000D, 0, "the carriage return of a Windows line ending"},
    {0x00A0, 0x00A0, ' ', "a no-break space"},
    {0x00AD, 0x00AD, 0, "a soft hyphen"},
    {0x2002, 0x200A, ' ', "a typographic space"},
    {0x200B, 0x200F, 0, "an invisible character"},
    {0x2010, 0x2012, '-', "a typographic hyphen"},
    {0x2013, 0x2013, '-', "an en dash"},
    {0x2014, 0x2015, '-', "an em dash"},
    {0x2018, 0x2019, '\'', "a curly quote"},
    {0x201C, 0x201E, '"', "a curly quote"},
    {0x202F, 0x202F, ' ', "a no-break space"},
    {0x2060, 0x2060, 0, "an invisible character"},
    {0x2212, 0x2212, '-', "a minus sign"},
    {0x3000, 0x3000, ' ', "a full-width space"},
    {0x3001, 0x3001, ',', "an ideographic comma"},
    {0x3002, 0x3002, '.', "an ideographic full stop"},
    {0xFEFF, 0xFEFF, 0, "a byte order mark"},
};

std::optional<Lookalike> lookalike_of(char32_t code) {
  if (code >= 0xFF01 && code <= 0xFF5E) {
    return Lookalike{code, code, static_cast<char>(code - 0xFEE0), "a full-width character"};
  }
  const auto* found =
      std::ranges::find_if(kLookalikes, [&](const auto& l) { return l.first <= code && code <= l.last; });
  return found == std::end(kLookalikes) ? std::nullopt : std::optional(*found);
}

// Describes the first lookalike at an index for which `counts` is true.
template <class Counts>
std::string describe_lookalike(std::u32string_view codes, Counts counts) {
  for (size_t i = 0; i < codes.size(); ++i) {
    const auto found = lookalike_of(codes[i]);
    if (!found || !counts(i)) continue;
    return fmt::format("character {} is {} (U+{:04X}); {}", i + 1, found->name, static_cast<uint32_t>(codes[i]),
                       found->ascii == 0     ? "remove it"
                       : found->ascii == ' ' ? "replace it with a plain space"
                                             : fmt::format("replace it with an ASCII '{}'", found->ascii));
  }
  return {};
}

// Whether the value has $NAME or ${NAME}. Config providers use ${provider:key}.
bool has_shell_variable(std::string_view value) {
  const size_t dollar = value.find('$');
  if (dollar == std::string_view::npos || (dollar > 0 && !std::string_view("/,:").contains(value[dollar - 1])))
    return false;
  const std::string_view name = value.substr(dollar + 1);
  if (name.starts_with('{')) return !name.substr(0, name.find('}')).contains(':');
  // Variables have no lowercase letters by convention, and $ConnectionString is the user name for Azure Event Hubs.
  const std::string_view word = name.substr(0, name.find_first_of("/,:.-"));
  return !word.empty() && word[0] >= 'A' && word[0] <= 'Z' && word == upper(word);
}

// Returns the name if the line starts a section of a JAAS file, and otherwise "".
std::string_view jaas_section_of(std::string_view key, std::string_view value) {
  constexpr std::string_view kSections[] = {"KafkaClient", "KafkaServer",  "Client",
                                            "Server",      "QuorumServer", "QuorumLearner"};
  const std::string_view name = key.substr(0, key.find('{'));
  const bool known = std::ranges::count(kSections, name) > 0 || name.ends_with(".KafkaServer");
  return known && (name != key || value.empty() || value.starts_with('{')) ? name : "";
}

// Whether the line belongs to a login module, where quotes and a final semicolon are correct.
bool is_login_module_line(std::string_view key) {
  constexpr std::string_view kOptions[] = {"username",    "serviceName", "principal",      "keyTab",
                                           "useKeyTab",   "storeKey",    "useTicketCache", "ticketCache",
                                           "renewTicket", "renewTGT",    "doNotPrompt",    "refreshKrb5Config",
                                           "debug",       "tokenauth",   "clientId",       "scope"};
  return key.ends_with("LoginModule") || key.starts_with("user_") || key.starts_with("unsecured") ||
         std::ranges::count(kOptions, key) > 0;
}

std::string shell_syntax_advice(std::string_view key, std::string_view value) {
  if (has_shell_variable(value)) return "shell variables are not expanded in this file; write the value itself";
  if (value.size() > 1 && (value[0] == '"' || value[0] == '\'') && value.ends_with(value[0])) {
    return "the quotes are read as part of the value; remove them";
  }
  if (value.ends_with(';') && !key.starts_with("server.")) return "the final ; is read as part of the value; remove it";
  if (value.contains("your.host.name")) return "your.host.name is a placeholder; write this machine's name or address";
  if (lower(key).contains("dir") && value.size() > 2 && value[1] == ':') {
    return "this is a Windows path; write a path that starts with /";
  }
  return {};
}

}  // namespace

bool is_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

std::string without_lookalikes(std::string_view text) {
  std::u32string out;
  for (const char32_t code : decode_utf8(text)) {
    const auto found = lookalike_of(code);
    if (!found || found->ascii != 0) out += found ? static_cast<char32_t>(found->ascii) : code;
  }
  return encode_utf8(out);
}

std::string lookalike_advice(std::string_view text) {
  return describe_lookalike(decode_utf8(text), [](size_t) { return true; });
}

bool is_secret_key(std::string_view key) {
  constexpr std::string_view kWords[] = {"passw",       "secret",    "superdigest", "credential",
                                         "jaas.config", "user.info", "auth.token",  "keystore.key"};
  return std::ranges::any_of(kWords, [name = lower(key)](std::string_view word) { return name.contains(word); });
}

std::string value_advice(std::string_view value) {
  if (value == "~" || value.starts_with("~/") || value.contains(",~/")) {
    return "~ is not expanded here, and names a directory called ~; write the full path";
  }
  const std::u32string codes = decode_utf8(value);
  const bool path = value.starts_with('/') || value.starts_with('.') || value.starts_with("file:");
  const bool ascii = is_ascii(without_lookalikes(value));
  return describe_lookalike(codes, [&](size_t i) {
    if (ascii && !path) return true;
    const char meant = lookalike_of(codes[i])->ascii;
    if (i + 1 == codes.size()) return meant == 0 || meant == ' ';
    return (i == 0 && (meant == ' ' || codes[1] == '/')) || (meant == ',' && codes[i + 1] == '/');
  });
}

std::string jaas_advice(std::string_view text) {
  std::u32string codes = decode_utf8(text);
  bool quoted = false;
  for (char32_t& code : codes) {
    if (code == '"') quoted = !quoted;
    if (quoted) code = '"';
  }
  // After the first '=', other characters may belong to a password without ASCII quotes.
  const size_t equals = codes.find('=');
  return describe_lookalike(codes,
                            [&](size_t i) { return i <= equals || i + 1 == codes.size() || codes[i - 1] == '='; });
}

std::string property_advice(std::string_view key, std::string_view value) {
  const std::string shown = as_in_editor(value);
  value = shown;
  if (!is_ascii(key)) {
    // With a full-width = or a no-break space, the key includes the value, which may be a secret.
    const std::string meant = without_lookalikes(key);
    return is_ascii(meant.substr(0, meant.find_first_of("=:#")))
               ? "this line is ignored, because " + lookalike_advice(key)
               : "this line is not a setting and is ignored; remove it, or start it with #";
  }
  if (value.contains('=') && (key == "export" || key.find_first_not_of("0123456789.-*+>$") == std::string_view::npos)) {
    return fmt::format("this line is ignored, because it starts with '{}'; remove that", key);
  }
  if (const std::string_view section = jaas_section_of(key, value); !section.empty()) {
    return fmt::format(
        "{} is a section of a JAAS file, not a property; load a JAAS file with -Djava.security.auth.login.config=FILE",
        section);
  }
  std::string advice;
  if (key.ends_with("jaas.config")) {
    advice = jaas_advice(value);
  } else if (!is_secret_key(key) && !is_login_module_line(key)) {
    const auto comment = find_trailing_comment(value);
    value = comment ? comment->value : trim(value);
    advice = value_advice(value);
    if (advice.empty()) advice = shell_syntax_advice(key, value);
  }
  return advice.empty() ? "" : fmt::format("in the value of {}, {}", key, advice);
}

std::string chroot_advice(std::string_view connect) {
  const size_t slash = connect.find('/');
  if (slash == std::string_view::npos || connect.contains("://")) return {};
  const std::string_view chroot = connect.substr(slash);
  if (!chroot.contains(',') && !chroot.contains(':')) return {};
  const auto server = [](const std::string& item) {
    const size_t path = std::min(item.find('/'), item.size());
    return item.substr(0, path) + item.substr(std::min(item.find(':', path), item.size()));
  };
  return fmt::format(
      "the chroot is everything after the first slash, here {}, so the only server is {}; write {}{}, unless the "
      "cluster already has data under that chroot",
      chroot, connect.substr(0, slash), join(comma_list(connect), ",", server),
      chroot.substr(0, chroot.find_first_of(",:")));
}

std::string similar_key(std::string_view key, const std::vector<std::string>& candidates) {
  std::string best;
  size_t best_distance = key.size() < 8 ? 2 : 3;
  for (const std::string& candidate : candidates) {
    if (key.size() > candidate.size() + 2 || candidate.size() > key.size() + 2) continue;
    if (const size_t distance = edit_distance(lower(key), lower(candidate)); distance < best_distance) {
      best_distance = distance;
      best = candidate;
    }
  }
  return best;
}

}  // namespace kz
