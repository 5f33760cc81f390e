#include "core/sasl/krb5_conf.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/text/text.h"

namespace kz::sasl {
namespace {

// `rest` is the text after the line.
const char* relation_advice(std::string_view key, std::string_view value, std::string_view rest) {
  if (key.find_first_of(" \t") != key.npos) return "a name cannot contain a space: correct or remove the line";
  if (value.empty()) return trim(rest).starts_with('{') ? nullptr : "a value cannot be empty: remove the line";
  if (value.starts_with('"')) return nullptr;
  if (value.starts_with('\'')) return "single quotes are read as part of the value: remove them";
  if (value.contains(" #") || value.contains("\t#") || value.contains(" ;"))
    return "the comment is read as part of the value: move it to a line of its own";
  if (key == "kdc" && value.find_first_of(" \t,") != value.npos)
    return "a line cannot list several KDCs: give each a `kdc =` line of its own";
  return nullptr;
}

const char* section_advice(std::string_view row, bool first) {
  if (first && !row.starts_with('[')) return "an indented first section is skipped: remove the indentation";
  const std::string name = lower(trim(row));
  const bool known = name == "[libdefaults]" || name == "[realms]" || name == "[domain_realm]" || name == "[capaths]";
  return known && name != trim(row) ? "a section with capital letters is skipped: write its name in lower case"
                                    : nullptr;
}

}  // namespace

std::string krb5_conf_advice(std::string_view text) {
  bool in_section = false;
  for (int line = 1; !text.empty(); ++line) {
    const std::string_view row = text.substr(0, text.find('\n')), content = trim(row);
    text.remove_prefix(std::min(row.size() + 1, text.size()));
    if (content.starts_with('#') || content.starts_with(';')) continue;
    const char* advice = nullptr;
    if (content.starts_with('[')) {
      advice = section_advice(row, !in_section);
      in_section = true;
    } else if (const size_t equals = content.find('='); in_section && equals != content.npos) {
      advice = relation_advice(trim(content.substr(0, equals)), trim(content.substr(equals + 1)), text);
    }
    if (advice != nullptr) return fmt::format("{}: unlike in Java, {}", line, advice);
  }
  return {};
}

}  // namespace kz::sasl
