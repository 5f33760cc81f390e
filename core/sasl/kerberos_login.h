// The Kerberos settings of a client or server, as JAAS files and properties give them. Pure functions.
// Source: the documentation of com.sun.security.auth.module.Krb5LoginModule (OpenJDK 17).
#pragma once
#include <map>
#include <string>
#include <string_view>

#include "core/base/failure.h"

namespace kz::sasl {

inline constexpr std::string_view kKerberosLoginModule = "com.sun.security.auth.module.Krb5LoginModule";

// Where the credentials come from. A client with both sources tries the ticket cache first.
struct KerberosLogin {
  std::string principal;  // may omit the realm; empty: the owner of the ticket cache; "*": any key of a server's keytab
  bool use_keytab = false;
  std::string keytab;  // a path; empty for the library's default
  bool use_cache = false;
  std::string cache;  // empty for the cache that kinit uses
  friend auto operator<=>(const KerberosLogin&, const KerberosLogin&) = default;
};

// Reads the options of Krb5LoginModule. Like Java, it ignores unknown options. The error is one line.
Fallible<KerberosLogin> kerberos_login(const std::map<std::string, std::string>& options);

// How a client derives a server's principal NAME/HOST@REALM from the server's address.
struct KerberosService {
  std::string name;
  std::string host{};           // if not empty, replaces the server's host
  std::string realm{};          // empty: the realm that krb5.conf assigns to the host
  bool canonical_host = false;  // use the host's name from a reverse DNS lookup
  bool keep_address = false;    // otherwise, an IP address is replaced with that name
  friend auto operator<=>(const KerberosService&, const KerberosService&) = default;
};

struct KerberosClient {
  KerberosLogin login;
  KerberosService service;
};

// A Kafka client, from the module's options and the value of sasl.kerberos.service.name, which may be
// empty. Source: KerberosLogin.getServiceName @ 3.9.1.
Fallible<KerberosClient> kafka_kerberos_client(const std::map<std::string, std::string>& options,
                                               const std::string& configured);

// Parses ZooKeeper's NAME/HOST[@REALM], where the host _HOST stands for the server's. `key` is for the error.
Fallible<KerberosService> zookeeper_service(std::string_view key, std::string_view principal);

}  // namespace kz::sasl
