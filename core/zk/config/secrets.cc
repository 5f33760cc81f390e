#include "core/zk/config/secrets.h"

#include <map>

#include "core/text/copy_mistakes.h"
#include "core/text/properties.h"

namespace kz::zk {

std::string hide_secrets(std::string_view text) {
  const auto properties = parse_properties(text);
  if (!properties) return kHiddenValue;
  std::map<int, std::string> keys;  // by first line
  for (const Property& p : *properties) keys[p.line] = p.key;
  std::string out;
  bool continues_secret = false;
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    const std::string_view ending = text.substr(line.size(), text.substr(line.size()).starts_with("\r\n") ? 2 : 1);
    text.remove_prefix(line.size() + ending.size());
    const auto key = keys.find(number);
    const bool secret = key == keys.end() ? continues_secret : is_secret_key(key->second);
    continues_secret = secret && line.ends_with('\\');
    if (secret && key != keys.end()) {
      ((out += key->second + "=") += kHiddenValue) += ending;
    } else if (!secret && (key != keys.end() || !is_secret_key(line))) {
      (out += line) += ending;
    }
  }
  return out;
}

}  // namespace kz::zk
