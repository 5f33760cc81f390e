#include "core/zk/config/jvm_flags.h"

#include <algorithm>

namespace kz::zk {
namespace {

constexpr std::string_view kOptionSpace = " \t\r\n\f\v";

// Consumes the backslash escape at the front of `text` and appends its value, by the rules of an argument file.
void take_argument_escape(std::string_view& text, std::string& word) {
  const char c = text[1];
  text.remove_prefix(2);
  if (c == '\n' || c == '\r') {  // a continued line
    text.remove_prefix(std::min(text.find_first_not_of(kOptionSpace), text.size()));
    return;
  }
  word += c == 'n' ? '\n' : c == 'r' ? '\r' : c == 't' ? '\t' : c == 'f' ? '\f' : c;
}

}  // namespace

std::vector<std::string> split_jvm_options(std::string_view text, OptionSyntax syntax) {
  const bool file = syntax == OptionSyntax::kArgumentFile;
  std::vector<std::string> words;
  std::string word;
  char quote = 0;
  while (!text.empty()) {
    const char c = text.front();
    if (file && quote && c == '\\' && text.size() > 1) {
      take_argument_escape(text, word);
      continue;
    }
    if (file && !quote && c == '#') {  // the launcher also discards the word that a comment interrupts
      word.clear();
      text.remove_prefix(std::min(text.find_first_of("\r\n"), text.size()));
      continue;
    }
    text.remove_prefix(1);
    if (file && (c == '\n' || c == '\r')) quote = 0;
    if (syntax != OptionSyntax::kShellWords && (quote ? c == quote : c == '"' || c == '\'')) {
      quote = quote ? '\0' : c;
    } else if (quote || !kOptionSpace.contains(c)) {
      word += c;
    } else if (!word.empty()) {
      words.push_back(std::move(word));
      word.clear();
    }
  }
  if (!word.empty()) words.push_back(std::move(word));
  return words;
}

SystemProperties jvm_properties(const std::vector<std::string>& options) {
  SystemProperties out;
  for (const std::string& option : options) {
    if (!option.starts_with("-D")) continue;
    const size_t equals = std::min(option.find('='), option.size());
    out[option.substr(2, equals - 2)] = option.substr(std::min(equals + 1, option.size()));
  }
  return out;
}

std::string to_jvm_flags(const SystemProperties& properties) {
  std::string out;
  for (const auto& [name, value] : properties) {
    out += " '-D";
    for (const char c : name + "=" + value) out += c == '\'' ? std::string(R"('"'"')") : std::string(1, c);
    out += '\'';
  }
  return out;
}

Fallible<std::string> expand_properties(std::string_view text, const SystemProperties& properties, size_t size_max) {
  std::string out;
  while (out.size() <= size_max) {
    const size_t begin = text.find("${");
    if (begin == std::string_view::npos) break;
    const bool verbatim = text.substr(begin).starts_with("${{");  // ${{...}} is reserved for policy files
    const size_t end = text.find(verbatim ? "}}" : "}", begin);
    if (end == std::string_view::npos) break;
    const std::string name(text.substr(begin + 2, end - begin - 2));
    out += text.substr(0, verbatim ? end + 1 : begin);
    text.remove_prefix(end + 1);
    if (verbatim) continue;
    const auto property = properties.find(name);
    if (name != "/" && property == properties.end()) return failure(name);
    out += name == "/" ? name : property->second;
  }
  return out += text;
}

}  // namespace kz::zk
