#include "cmd/ui/api/common/shell_command.h"

#include <fmt/format.h>
#include <algorithm>

#include "core/text/escape.h"
#include "core/text/text.h"

namespace kz::cmd::ui {
namespace {

bool is_alphanumeric(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

std::string print_line(std::string_view content) { return "printf '%s\\n' " + shell_quote(content); }

}  // namespace

std::string shell_quote(std::string_view word) {
  const auto is_plain = [](char c) { return is_alphanumeric(c) || std::string_view("_-.,:/@+=").contains(c); };
  // zsh expands a word that starts with '='.
  if (!word.empty() && word[0] != '=' && std::ranges::all_of(word, is_plain)) return std::string(word);
  const bool printable = printable_prefix(word) == word.size() && word.find_first_of("\t\r") == std::string_view::npos;
  std::string out = printable ? "'" : "$'";
  for (const char c : word) {
    if (printable) {
      out += c == '\'' ? std::string("'\\''") : std::string(1, c);
    } else {
      out += is_plain(c) || c == ' ' ? std::string(1, c) : fmt::format("\\{:03o}", static_cast<unsigned char>(c));
    }
  }
  return out + "'";
}

ShellCommand& ShellCommand::word(std::string_view value) {
  text_ += " " + shell_quote(value);
  return *this;
}

ShellCommand& ShellCommand::option(std::string_view name, std::string_view value) {
  // A separate word that starts with a dash would be taken for an option.
  text_ += fmt::format(" {}{}{}", name, value.starts_with('-') ? '=' : ' ', shell_quote(value));
  return *this;
}

ShellCommand& ShellCommand::quoted_option(std::string_view name, std::string_view quoted) {
  text_ += fmt::format(" {} {}", name, quoted);
  return *this;
}

ShellCommand& ShellCommand::file_option(std::string_view name, std::string_view content) {
  text_ = fmt::format("file=$(mktemp) && {} > \"$file\" &&\n{} {} \"$file\"", print_line(content), text_, name);
  return *this;
}

ShellCommand& ShellCommand::standard_input(std::string_view content) {
  text_ = print_line(content) + " |\n" + text_;
  return *this;
}

std::string secret_variable(std::string_view key) {
  std::string name = upper(key);
  std::ranges::replace_if(name, [](char c) { return !is_alphanumeric(c); }, '_');
  if (name.empty() || name[0] <= '9') name = "SECRET_" + name;
  return "\"${" + name + ":?}\"";
}

}  // namespace kz::cmd::ui
