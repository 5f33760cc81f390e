#include "core/text/escape.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "core/text/utf8.h"

namespace kz {
namespace {

bool controls_terminal(char32_t c) {
  if (c < ' ') return c != '\t' && c != '\n';
  return (c >= 0x7f && c <= 0x9f) || (c >= 0x202a && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
}

bool is_plain_in_shell(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view("_-.,:/@+=").contains(c);
}

}  // namespace

size_t printable_prefix(std::string_view text) {
  size_t at = 0;
  while (at < text.size()) {
    if (text[at] >= ' ' && text[at] <= '~') {
      ++at;
      continue;
    }
    const std::string_view rest = text.substr(at);
    const auto [code, size] = first_code_point(rest);
    if (size == 0 || (controls_terminal(code) && !rest.starts_with("\r\n"))) break;
    at += size;
  }
  return at;
}

std::string escape_controls(std::string_view text) {
  std::string out;
  while (true) {
    const size_t safe = printable_prefix(text);
    out += text.substr(0, safe);
    text.remove_prefix(safe);
    if (text.empty()) return out;
    const auto [code, size] = first_code_point(text);
    out +=
        size == 0 ? fmt::format("\\x{:02x}", static_cast<uint8_t>(text[0])) : fmt::format("\\u{:04x}", uint32_t{code});
    text.remove_prefix(size == 0 ? 1 : size);
  }
}

std::string shell_quote(std::string_view word) {
  std::string out = "'";
  for (const char c : word) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

std::string shell_quote_for_display(std::string_view word) {
  // zsh expands a word that starts with '='.
  if (!word.empty() && word[0] != '=' && std::ranges::all_of(word, is_plain_in_shell)) return std::string(word);
  if (printable_prefix(word) == word.size() && word.find_first_of("\t\r") == word.npos) return shell_quote(word);
  std::string out = "$'";
  for (const char c : word) {
    out += is_plain_in_shell(c) || c == ' ' ? std::string(1, c) : fmt::format("\\{:03o}", static_cast<uint8_t>(c));
  }
  return out + "'";
}

}  // namespace kz
