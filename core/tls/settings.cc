#include "core/tls/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::tls {
namespace {

constexpr const char* kNoRevocation =
    "kz does not check certificates for revocation; remove the setting to accept revoked certificates";
constexpr const char* kNoJavaCode = "Java classes cannot be loaded by kz; remove the key to use the built-in TLS";

// Keys that name a Java implementation. kz accepts only the listed values, which name the JDK's built-in ones.
constexpr std::pair<const char*, std::string_view> kJdkImplementations[] = {
    {"ssl.provider", "SUNJSSE"},
    {"ssl.keymanager.algorithm", "SUNX509,NEWSUNX509,PKIX"},
    {"ssl.trustmanager.algorithm", "PKIX,SUNPKIX,X509,X.509,SUNX509"},
    {"security.providers", ""},
};

}  // namespace

Fallible<Settings> read_settings(const std::string& prefix, const Lookup& lookup) {
  Settings out;
  out.prefix = prefix;
  const auto text = [&](const char* key) { return lookup(prefix + key).value_or(""); };
  // Like Java's parseBoolean: only "true", ignoring case, is true.
  const auto boolean = [&](const char* key, bool otherwise) {
    const auto value = lookup(prefix + key);
    return value ? upper(trim(*value)) == "TRUE" : otherwise;
  };
  const auto store = [&](const std::string& name) {
    const auto part = [&](const char* key) { return text((name + key).c_str()); };
    return StoreSettings{part(".location"), part(".password"), part(".passwordPath"), upper(part(".type")), {}, {}};
  };
  out.key_store = store("keyStore");
  out.trust_store = store("trustStore");
  for (const auto& [name, s] : {std::pair{"keyStore", &out.key_store}, std::pair{"trustStore", &out.trust_store}}) {
    if (s->type.empty() || s->type == "JKS" || s->type == "PKCS12" || s->type == "PEM") continue;
    return failure(
        fmt::format("{}{}.type={}: unsupported store type; expected JKS, PKCS12 or PEM", prefix, name, s->type));
  }
  // By default, Apache's clients and client ports speak only TLS 1.2 up to 3.9.1, and only TLS 1.3 since 3.9.2.
  out.protocol = text("protocol").empty() ? "TLS" : text("protocol");
  out.enabled_protocols = comma_list(text("enabledProtocols"));
  out.cipher_suites = comma_list(text("ciphersuites"));
  if (const auto auth = text("clientAuth"); !auth.empty()) {
    const std::string name = upper(auth);
    if (name != "NONE" && name != "WANT" && name != "NEED") {
      return failure(fmt::format("{}clientAuth={}: expected none, want or need", prefix, auth));
    }
    out.client_auth = name == "NONE" ? ClientAuth::kNone : name == "WANT" ? ClientAuth::kWant : ClientAuth::kNeed;
  }
  out.verify_server_name = boolean("hostnameVerification", true);
  out.verify_client_name = out.verify_server_name && boolean("clientHostnameVerification", prefix == "ssl.quorum.");
  out.reverse_dns_lookup = boolean("allowReverseDnsLookup", false);
  if (const auto value = text("handshakeDetectionTimeoutMillis"); !value.empty()) {
    const auto n = parse_integer<int64_t>(value);
    if (!n) return failure(fmt::format("{}handshakeDetectionTimeoutMillis={}: not a number", prefix, value));
    if (*n > 0) out.detection_timeout = ms(*n);
  }
  for (const char* key : {"crl", "ocsp"}) {
    if (boolean(key, false)) return failure(fmt::format("{}{}=true: {}", prefix, key, kNoRevocation));
  }
  if (const auto value = text("context.supplier.class"); !value.empty()) {
    return failure(fmt::format("{}context.supplier.class={}: {}", prefix, value, kNoJavaCode));
  }
  return out;
}

JvmDefaults read_jvm_defaults(const std::map<std::string, std::string>& system_properties) {
  const auto text = [&](const char* name) {
    const auto it = system_properties.find(name);
    return it == system_properties.end() ? std::string() : it->second;
  };
  JvmDefaults out;
  out.trust_store.location = text("javax.net.ssl.trustStore");
  out.trust_store.password = text("javax.net.ssl.trustStorePassword");
  out.trust_store.type = "JKS";  // the actual format is detected from the content
  if (equals_ignore_case(text("com.sun.net.ssl.checkRevocation"), "true")) {
    out.unsupported = fmt::format("-Dcom.sun.net.ssl.checkRevocation=true: {}", kNoRevocation);
  }
  for (const char* name : {"jdk.tls.namedGroups", "jdk.tls.client.cipherSuites", "jdk.tls.server.cipherSuites",
                           "jdk.tls.client.SignatureSchemes", "jdk.tls.server.SignatureSchemes"}) {
    if (text(name).empty()) continue;
    out.unsupported = fmt::format(
        "-D{}={}: kz cannot apply this restriction; remove the option (cipher suites can be "
        "restricted in the configuration file)",
        name, text(name));
  }
  return out;
}

Fallible<Settings> read_kafka_settings(const std::string& prefix, const Lookup& lookup) {
  Settings out;
  out.prefix = prefix + "ssl.";
  out.names = {"keystore", "truststore", "protocol", "enabled.protocols", "cipher.suites"};
  const auto text = [&](const char* key) { return lookup(key).value_or(""); };
  out.key_store = {text("ssl.keystore.location"),    text("ssl.keystore.password"), {},
                   upper(text("ssl.keystore.type")), text("ssl.key.password"),      text("ssl.keystore.key")};
  out.trust_store = {
      text("ssl.truststore.location"),    text("ssl.truststore.password"), {}, upper(text("ssl.truststore.type")), {},
      text("ssl.truststore.certificates")};
  for (const auto& [key, built_in] : kJdkImplementations) {
    const std::vector<std::string> names = comma_list(built_in);
    if (text(key).empty() || std::ranges::find(names, upper(text(key))) != names.end()) continue;
    return failure(fmt::format("{}{}={}: {}", prefix, key, text(key), kNoJavaCode));
  }
  // A misspelled location key must not silently fall back to trusting the system CAs.
  if (!out.trust_store.given() && !out.trust_store.password.empty()) {
    return failure(fmt::format("{0}ssl.truststore.password is set, but {0}ssl.truststore.location is not", prefix));
  }
  if (out.key_store.pem.empty() != text("ssl.keystore.certificate.chain").empty()) {
    return failure(
        fmt::format("{0}ssl.keystore.key and {0}ssl.keystore.certificate.chain: set both or neither", prefix));
  }
  // The key and its certificate chain are configured separately. Concatenate them as in a PEM file.
  if (!out.key_store.pem.empty()) out.key_store.pem += "\n" + text("ssl.keystore.certificate.chain");
  for (const auto& [name, s] : {std::pair{"keystore", &out.key_store}, std::pair{"truststore", &out.trust_store}}) {
    if (s->type.empty()) s->type = "JKS";
    const std::string key = fmt::format("{}ssl.{}", prefix, name);
    if (s->type != "JKS" && s->type != "PKCS12" && s->type != "PEM") {
      return failure(fmt::format("{}.type={}: expected JKS, PKCS12 or PEM", key, s->type));
    }
    if (s->pem.empty()) continue;
    if (s->type != "PEM")
      return failure(fmt::format("{}.type={}: the type must be PEM when inline PEM text is given", key, s->type));
    if (!s->location.empty())
      return failure(key + ".location and inline PEM text are both set", "set only one of them");
  }
  out.protocol = "TLSv1.3";
  if (auto protocol = text("ssl.protocol"); !protocol.empty()) out.protocol = std::move(protocol);
  out.enabled_protocols = comma_list(lookup("ssl.enabled.protocols").value_or("TLSv1.2,TLSv1.3"));
  out.cipher_suites = comma_list(text("ssl.cipher.suites"));
  // Reject unknown values, so that a typo does not disable client authentication.
  const std::string auth(trim(text("ssl.client.auth")));
  if (!auth.empty() && auth != "none" && auth != "requested" && auth != "required") {
    return failure(fmt::format("{}ssl.client.auth={}: expected none, requested or required", prefix, auth));
  }
  out.client_auth = auth == "required"    ? ClientAuth::kNeed
                    : auth == "requested" ? ClientAuth::kWant
                                          : ClientAuth::kNone;
  out.strict_host_name_check = true;
  out.verify_server_name = !lookup("ssl.endpoint.identification.algorithm").value_or("https").empty();
  return out;
}

}  // namespace kz::tls
