#include "core/zk/protocol/digest_md5.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <array>
#include <memory>
#include <optional>

#include "core/text/text.h"
#include "core/text/unicode.h"

namespace kz::zk {
namespace {

std::string md5(std::string_view data) {
  static const std::unique_ptr<EVP_MD, void (*)(EVP_MD*)> kMd5(EVP_MD_fetch(nullptr, "MD5", nullptr), EVP_MD_free);
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned size = 0;
  if (!kMd5 || EVP_Digest(data.data(), data.size(), hash.data(), &size, kMd5.get(), nullptr) != 1) return {};
  return {reinterpret_cast<const char*>(hash.data()), size};
}

// A string that fits ISO 8859-1 is hashed in that encoding (RFC 2831, 2.1.2.1).
std::string hashed_form(const std::string& utf8) {
  std::string out;
  for (const char32_t code : decode_utf8(utf8)) {
    if (code > 0xff) return utf8;
    out += static_cast<char>(code);
  }
  return out;
}

using Directives = std::map<std::string, std::string, std::less<>>;

// Parses comma-separated key=value or key="quoted \" value" pairs. Returns nullopt for bad syntax or a duplicate key.
std::optional<Directives> parse_directives(std::string_view text) {
  Directives out;
  const auto skip_space = [&] {
    while (!text.empty() &&
           (text[0] == ' ' || text[0] == '\t' || text[0] == '\r' || text[0] == '\n' || text[0] == ',')) {
      text.remove_prefix(1);
    }
  };
  for (skip_space(); !text.empty(); skip_space()) {
    const size_t eq = text.find('=');
    if (eq == std::string_view::npos || eq == 0) return std::nullopt;
    std::string key(text.substr(0, eq));
    while (key.ends_with(' ')) key.pop_back();
    text.remove_prefix(eq + 1);
    while (text.starts_with(' ')) text.remove_prefix(1);
    std::string value;
    if (text.starts_with('"')) {
      text.remove_prefix(1);
      while (!text.empty() && text[0] != '"') {
        if (text[0] == '\\') text.remove_prefix(1);
        if (text.empty()) return std::nullopt;
        value += text[0];
        text.remove_prefix(1);
      }
      if (text.empty()) return std::nullopt;
      text.remove_prefix(1);
    } else {
      const size_t end = std::min(text.find(','), text.size());
      value = text.substr(0, end);
      while (value.ends_with(' ')) value.pop_back();
      text.remove_prefix(end);
    }
    // Only these keys may repeat. The first value is used.
    const bool repeats = key == "realm" || key == "auth-param";
    if (!out.emplace(std::move(key), std::move(value)).second && !repeats) return std::nullopt;
  }
  return out;
}

std::string quoted_string(std::string_view value) {
  std::string out = "\"";
  for (const char c : value) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

struct Exchange {
  std::string user, realm, password, nonce, cnonce, authzid, uri;
  bool utf8 = true;

  // start: "AUTHENTICATE" for the client's digest, "" for rspauth.
  std::string digest(std::string_view start) const {
    const auto form = [&](const std::string& s) { return utf8 ? hashed_form(s) : s; };
    std::string a1 = md5(form(user) + ":" + form(realm) + ":" + form(password)) + ":" + nonce + ":" + cnonce;
    if (!authzid.empty()) a1 += ":" + authzid;
    const std::string a2 = std::string(start) + ":" + uri;
    return hex_text(md5(hex_text(md5(a1)) + ":" + nonce + ":00000001:" + cnonce + ":auth:" + hex_text(md5(a2))));
  }
};

SaslStep failed(std::string why) { return SaslStep::failed("DIGEST-MD5: " + std::move(why)); }

std::string uri_of(const SaslService& service) { return std::string(service.protocol) + "/" + service.server; }

std::string directive_value(const Directives& directives, std::string_view key) {
  const auto it = directives.find(key);
  return it == directives.end() ? std::string() : it->second;
}

}  // namespace

std::string sasl_nonce(std::string_view random_bytes) { return hex_text(random_bytes); }

SaslStep DigestMd5Server::step(std::string_view response) {
  if (over_) return failed("the exchange has already ended");
  if (!challenged_) {
    challenged_ = true;
    return SaslStep::next("realm=" + quoted_string(service_.server) + ",nonce=" + quoted_string(nonce_) +
                          ",charset=utf-8,algorithm=md5-sess");
  }
  over_ = true;
  const auto directives = parse_directives(response);
  if (!directives) return failed("malformed response");
  Exchange x;
  x.user = directive_value(*directives, "username");
  x.realm = directive_value(*directives, "realm");
  x.nonce = directive_value(*directives, "nonce");
  x.cnonce = directive_value(*directives, "cnonce");
  x.authzid = directive_value(*directives, "authzid");
  x.uri = directive_value(*directives, "digest-uri");
  x.utf8 = directives->contains("charset");
  const std::string qop = directive_value(*directives, "qop");
  if (x.realm != service_.server) return failed("unknown realm " + quoted_string(x.realm));
  if (x.nonce != nonce_) return failed("the nonce does not match the challenge");
  // As in Java, the digest always uses a nonce count of 1, regardless of nc.
  if (x.cnonce.empty() || !directives->contains("nc")) return failed("no cnonce or no nonce count");
  if (x.uri != uri_of(service_))
    return failed("digest-uri is " + quoted_string(x.uri) + ", not " + quoted_string(uri_of(service_)));
  if (!qop.empty() && qop != "auth") return failed("unsupported quality of protection " + quoted_string(qop));
  const auto user = users_.find(x.user);
  // Handle an unknown user like a wrong password, so that timing does not reveal which users exist.
  x.password = user == users_.end() ? nonce_ : user->second;
  const std::string expected = x.digest("AUTHENTICATE");
  const std::string given = directive_value(*directives, "response");
  const bool equal = given.size() == expected.size() && CRYPTO_memcmp(given.data(), expected.data(), given.size()) == 0;
  if (!equal || user == users_.end()) return failed("unknown user or wrong password: " + quoted_string(x.user));
  user_ = x.user;
  return SaslStep::done("rspauth=" + x.digest(""));
}

SaslStep DigestMd5Client::step(std::string_view challenge) {
  const auto directives = parse_directives(challenge);
  if (!directives) return failed("malformed challenge");
  if (!expected_.empty()) {
    if (directive_value(*directives, "rspauth") != expected_) return failed("the server does not know the password");
    return SaslStep::done();
  }
  Exchange x;
  x.user = user_;
  x.password = password_;
  x.cnonce = cnonce_;
  x.authzid = user_;
  x.uri = uri_of(service_);
  x.nonce = directive_value(*directives, "nonce");
  const auto realm = directives->find("realm");
  x.realm = realm == directives->end() ? service_.server : realm->second;
  x.utf8 = directives->contains("charset");
  if (x.nonce.empty()) return failed("the challenge has no nonce");
  if (directive_value(*directives, "algorithm") != "md5-sess") return failed("the server does not offer md5-sess");
  const std::string qop = directive_value(*directives, "qop");
  if (!qop.empty() && ("," + qop + ",").find(",auth,") == std::string::npos)
    return failed("the server requires quality of protection " + qop);
  std::string out;
  if (x.utf8) out = "charset=utf-8,";
  out += "username=" + quoted_string(x.user) + ",realm=" + quoted_string(x.realm) + ",nonce=" + quoted_string(x.nonce) +
         ",nc=00000001,cnonce=" + quoted_string(x.cnonce) + ",digest-uri=" + quoted_string(x.uri) +
         ",maxbuf=65536,response=" + x.digest("AUTHENTICATE") + ",qop=auth,authzid=" + quoted_string(x.authzid);
  expected_ = x.digest("");
  return SaslStep::next(std::move(out));
}

}  // namespace kz::zk
