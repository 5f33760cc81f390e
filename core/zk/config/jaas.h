// Parses JAAS login configurations: files, and the value of Kafka's sasl.jaas.config.
//   file   := { name "{" { module } "}" ";" }
//   module := class flag { key "=" value } ";"
//   Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="secret"; };
// Tokens are those of java.io.StreamTokenizer: words, quoted strings with C escapes, // and /* */ comments. Text that
// Java accepts has the same meaning here or is rejected. Unlike Java, a # after white space starts a comment.
// Source: sun.security.provider.ConfigFile (OpenJDK 17); JaasConfig.java @ 3.4.0. Pure functions.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/sasl/gssapi.h"
#include "core/sasl/kerberos_login.h"
#include "core/zk/config/jvm_flags.h"
#include "core/zk/protocol/digest_md5.h"

namespace kz::zk {

inline constexpr std::string_view kDigestLoginModule = "org.apache.zookeeper.server.auth.DigestLoginModule";
inline constexpr std::string_view kPlainLoginModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
inline constexpr std::string_view kScramLoginModule = "org.apache.kafka.common.security.scram.ScramLoginModule";
inline constexpr std::string_view kOauthLoginModule =
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";

struct JaasEntry {
  std::string module;  // a Java class name
  std::string flag;    // required, requisite, sufficient or optional
  std::map<std::string, std::string> options;

  // Whether the module only passes on a user name and a password. These modules are interchangeable for a login.
  bool is_password_module() const {
    return module == kDigestLoginModule || module == kPlainLoginModule || module == kScramLoginModule;
  }
  bool is_built_in() const {
    return is_password_module() || module == kOauthLoginModule || module == sasl::kKerberosLoginModule;
  }
};
using JaasFile = std::map<std::string, std::vector<JaasEntry>>;  // by section; empty sections are left out

// ${name} in a value is replaced with that system property. The error is one line ("line 3: ...") without any secret.
Fallible<JaasFile> parse_jaas(std::string_view text, const SystemProperties& properties = {});

// The value of sasl.jaas.config: exactly one module. As in Kafka, ${name} is not expanded and single quotes are
// allowed.
Fallible<JaasEntry> parse_jaas_config(std::string_view text);

// The first Krb5LoginModule among `entries`, or null.
const JaasEntry* find_kerberos_module(const std::vector<JaasEntry>& entries);

// The Kerberos login of a ZooKeeper section; null when there is none. A section that has one uses GSSAPI, whatever its
// other modules are. Any other section uses DIGEST-MD5, with the functions below.
Fallible<std::optional<sasl::KerberosLogin>> jaas_kerberos(const JaasFile& file, const std::string& section);

// The user_NAME="password" options of a ZooKeeper section; null when there is no such section. A module that is not a
// password module is an error.
Fallible<std::optional<SaslUsers>> jaas_users(const JaasFile& file, const std::string& section);

struct SaslLogin {
  std::string user, password;
  sasl::GssapiInitiator kerberos{};  // if set, the login uses GSSAPI instead of the password
};
// The username and password options of a ZooKeeper section; null when there is no such section.
Fallible<std::optional<SaslLogin>> jaas_login(const JaasFile& file, const std::string& section);

}  // namespace kz::zk
