#include "core/zk/config/jaas.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/base/result.h"
#include "core/text/copy_mistakes.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "core/text/unicode.h"
#include "core/zk/config/mistakes.h"

namespace kz::zk {
namespace {

enum class JaasSyntax : uint8_t { kFile, kKafkaProperty };

struct JaasToken {
  std::string text;
  bool punctuation = false;  // one of { } ; =
  int line = 0;
  bool quoted = false;
};

class JaasTokenizer {
 public:
  JaasTokenizer(std::string_view text, JaasSyntax syntax) : rest_(text), file_(syntax == JaasSyntax::kFile) {}

  Fallible<std::vector<JaasToken>> tokens() {
    std::vector<JaasToken> out;
    for (bool after_space = true; !rest_.empty();) {
      if (out.size() > kTokensMax) return error(fmt::format("the limit is {} words and signs", kTokensMax));
      const char c = rest_.front();
      const bool space = static_cast<unsigned char>(c) <= ' ';
      if (space) {
        skip(1);
      } else if (rest_.starts_with("/*")) {
        const size_t end = rest_.find("*/", 2);
        if (end == std::string_view::npos) return error("unterminated comment");
        skip(end + 2);
      } else if (rest_.starts_with("//") || (after_space && (c == '/' || c == '#'))) {
        // Java also treats a single slash inside a word as a comment, which truncates an unquoted password.
        skip(rest_.find_first_of("\r\n"));
      } else if (c == '{' || c == '}' || c == ';' || c == '=') {
        out.push_back({.text = std::string(1, c), .punctuation = true, .line = line_});
        skip(1);
      } else if (c == '"' || (c == '\'' && !file_)) {
        KZ_TRY(std::string text, quoted());
        out.push_back({.text = std::move(text), .line = line_, .quoted = true});
      } else if (starts_word(c)) {
        const auto size = std::ranges::find_if_not(rest_, [this](char next) { return continues_word(next); });
        out.push_back({.text = std::string(rest_.begin(), size), .line = line_});
        skip(out.back().text.size());
      } else {
        return error("a name or value that starts with a digit or contains punctuation needs double quotes");
      }
      after_space = space;
    }
    return out;
  }

 private:
  static constexpr size_t kTokensMax = 1'000'000;  // a user takes three

  bool starts_word(char c) const {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || static_cast<unsigned char>(c) >= 0x80 || c == '$' ||
           c == '_' || (c == '*' && file_);
  }
  bool continues_word(char c) const { return starts_word(c) || (c >= '0' && c <= '9') || c == '.' || c == '-'; }

  void skip(size_t size) {
    const std::string_view skipped = rest_.substr(0, size);
    line_ += static_cast<int>(std::ranges::count(skipped, '\n'));
    rest_.remove_prefix(skipped.size());
  }

  Fallible<std::string> quoted() {
    const char quote = rest_.front();
    std::string out;
    for (skip(1); !rest_.empty() && rest_.front() != '\n' && rest_.front() != '\r';) {
      const char c = rest_.front();
      skip(1);
      if (c == quote) return out;
      if (c == '\\' && !rest_.empty()) {
        take_escape(out);
      } else {
        out += c;
      }
    }
    return error("unterminated quote");
  }

  // Decodes an escape: up to three octal digits (at most 377), a C escape letter, or any other character as itself.
  void take_escape(std::string& out) {
    const char first = rest_.front();
    const std::string_view head = rest_.substr(0, first <= '3' ? 3 : 2);
    const std::string_view digits = head.substr(0, head.find_first_not_of("01234567"));
    if (digits.empty()) {
      const size_t letter = std::string_view("abfnrtv").find(first);
      out += letter == std::string_view::npos ? first : "\a\b\f\n\r\t\v"[letter];
      return skip(1);
    }
    append_utf8(out, *parse_integer<uint8_t>(digits, 8));  // at most 0377
    skip(digits.size());
  }

  std::unexpected<Failure> error(std::string_view what) const {
    return failure(fmt::format("line {}: {}", line_, what));
  }

  std::string_view rest_;
  const bool file_;
  int line_ = 1;
};

class JaasParser {
 public:
  // properties: for ${name} in values; null: values are taken literally.
  JaasParser(std::vector<JaasToken> tokens, const SystemProperties* properties)
      : tokens_(std::move(tokens)), properties_(properties) {}

  bool at_end() const { return at_ == tokens_.size(); }

  Fallible<JaasFile> file() {
    JaasFile out;
    std::set<std::string> seen;
    while (!at_end()) {
      const int line = tokens_[at_].line;
      KZ_TRY(const std::string section, take("a section name"));
      if (!seen.insert(section).second) {
        return failure(fmt::format("line {}: a second section named '{}'; merge the two", line, section));
      }
      if (!punctuation('{')) return syntax_error("'{' after the section name");
      while (!punctuation('}')) {
        KZ_TRY(JaasEntry entry, login_module());
        out[section].push_back(std::move(entry));
      }
      if (!punctuation(';')) return syntax_error("';' after '}'");
    }
    return out;
  }

  Fallible<JaasEntry> login_module() {
    constexpr const char* kFlags = "required, requisite, sufficient or optional";
    JaasEntry entry;
    KZ_TRY(entry.module, take("a login module class"));
    KZ_TRY(const std::string flag, take(kFlags));
    entry.flag = lower(flag);
    if (entry.flag != "required" && entry.flag != "requisite" && entry.flag != "sufficient" &&
        entry.flag != "optional") {
      --at_;
      return syntax_error(kFlags);
    }
    while (!punctuation(';')) {
      KZ_TRY(const std::string key, take("';' after the options"));
      if (!punctuation('=')) return syntax_error("'=' after an option name, or ';' after the options");
      KZ_TRY(entry.options[key], value_of(key));
    }
    return entry;
  }

 private:
  Fallible<std::string> take(std::string_view wanted) {
    if (at_end() || tokens_[at_].punctuation) return syntax_error(wanted);
    return tokens_[at_++].text;
  }

  Fallible<std::string> value_of(const std::string& key) {
    KZ_TRY(std::string text, take("an option value"));
    if (!properties_ || text.empty()) return text;
    auto expanded = expand_properties(text, *properties_, kValueBytesMax - value_bytes_);
    if (expanded && (value_bytes_ += expanded->size()) > kValueBytesMax) {
      return failure(fmt::format("line {}: the values have more than {} bytes once ${{NAME}} is replaced",
                                 tokens_[at_ - 1].line, kValueBytesMax));
    }
    if (expanded && !expanded->empty()) return expanded;
    // The name is not shown: it may be a part of a password that happens to contain "${".
    return failure(
        fmt::format("line {}: the value of {} refers to a system property, ${{NAME}}, that is {}; "
                    "set it with -DNAME=VALUE",
                    tokens_[at_ - 1].line, key, expanded ? "empty" : "not set"));
  }

  bool punctuation(char c) {
    if (at_end() || !tokens_[at_].punctuation || tokens_[at_].text[0] != c) return false;
    ++at_;
    return true;
  }

  std::unexpected<Failure> syntax_error(std::string_view wanted) const {
    if (at_end()) {
      return failure(fmt::format("expected {} but reached the end of the {}", wanted, properties_ ? "file" : "value"));
    }
    // Any token after an '=' may be part of a password, so it is not quoted in the message.
    const auto here = tokens_.begin() + static_cast<std::ptrdiff_t>(at_);
    const bool secret = std::any_of(tokens_.begin(), here, [](const JaasToken& t) { return t.text == "="; });
    return failure(
        fmt::format("line {}: expected {}{}", here->line, wanted, secret ? "" : " but found '" + here->text + "'"));
  }

  // The agent of `kz deploy` parses, as root, a file and properties that the server's user controls.
  static constexpr size_t kValueBytesMax = 16 << 20;

  const std::vector<JaasToken> tokens_;
  const SystemProperties* const properties_;
  size_t value_bytes_ = 0;
  size_t at_ = 0;
};

// The modules of a ZooKeeper section; null when there is no such section.
Fallible<const std::vector<JaasEntry>*> password_modules(const JaasFile& file, const std::string& section) {
  const auto it = file.find(section);
  if (it == file.end()) return nullptr;
  const auto other = std::ranges::find_if_not(it->second, &JaasEntry::is_password_module);
  if (other == it->second.end()) return &it->second;
  return failure(fmt::format("section {}: {} is not supported ({} and {} are)", section, other->module,
                             kDigestLoginModule, sasl::kKerberosLoginModule));
}

}  // namespace

std::string jaas_file_advice(std::string_view text) {
  std::set<int> lines;  // with other characters than ASCII outside of comments and quotes
  for (const JaasToken& token : JaasTokenizer(text, JaasSyntax::kFile).tokens().value_or(std::vector<JaasToken>())) {
    if (!token.quoted && !is_ascii(token.text)) lines.insert(token.line);
  }
  for (int line = 1; !text.empty(); ++line) {
    const std::string_view row = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(row.size() + 1, text.size()));
    if (!lines.contains(line)) continue;
    const std::string advice = jaas_advice(row.substr(0, std::min(row.find("//"), row.find('\r'))));
    if (!advice.empty()) return fmt::format("in line {}, {}", line, advice);
  }
  return {};
}

Fallible<JaasFile> parse_jaas(std::string_view text, const SystemProperties& properties) {
  KZ_TRY(auto tokens, JaasTokenizer(text, JaasSyntax::kFile).tokens());
  auto file = JaasParser(std::move(tokens), &properties).file();
  const std::string advice = file ? "" : jaas_file_advice(text);
  if (!advice.empty()) return failure(file.error().text(), advice);
  return file;
}

Fallible<JaasEntry> parse_jaas_config(std::string_view text) {
  KZ_TRY(auto tokens, JaasTokenizer(text, JaasSyntax::kKafkaProperty).tokens());
  JaasParser parser(std::move(tokens), nullptr);
  auto entry = parser.login_module();
  if (entry && !parser.at_end()) return failure("text follows the semicolon that ends the login module");
  return entry;
}

const JaasEntry* find_kerberos_module(const std::vector<JaasEntry>& entries) {
  const auto found = std::ranges::find(entries, sasl::kKerberosLoginModule, &JaasEntry::module);
  return found == entries.end() ? nullptr : &*found;
}

Fallible<std::optional<sasl::KerberosLogin>> jaas_kerberos(const JaasFile& file, const std::string& section) {
  const auto entries = file.find(section);
  const JaasEntry* const module = entries == file.end() ? nullptr : find_kerberos_module(entries->second);
  if (module == nullptr) return std::nullopt;
  KZ_TRY(auto login, with_context(sasl::kerberos_login(module->options), fmt::format("section {}", section)));
  return login;
}

Fallible<std::optional<SaslUsers>> jaas_users(const JaasFile& file, const std::string& section) {
  KZ_TRY(const auto* const entries, password_modules(file, section));
  if (!entries) return std::nullopt;
  SaslUsers users;
  for (const JaasEntry& entry : *entries) {
    for (const auto& [key, value] : entry.options) {
      if (key.starts_with("user_")) users[key.substr(5)] = value;
    }
  }
  return users;
}

Fallible<std::optional<SaslLogin>> jaas_login(const JaasFile& file, const std::string& section) {
  KZ_TRY(const auto* const entries, password_modules(file, section));
  if (!entries) return std::nullopt;
  for (const JaasEntry& entry : *entries) {
    const auto user = entry.options.find("username");
    const auto password = entry.options.find("password");
    if (user != entry.options.end() && password != entry.options.end())
      return SaslLogin{user->second, password->second};
  }
  return failure(fmt::format("section {}: username=\"...\" and password=\"...\" are missing", section));
}

}  // namespace kz::zk
