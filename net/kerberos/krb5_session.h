// Krb5Session: the parts of MIT's Kerberos API that the GSS-API lacks, and the explanation of the library's errors.
// Private to net/kerberos. Its calls block. Not thread-safe; create one for each task. It reads krb5.conf anew.
#pragma once
#include <krb5.h>

#include <expected>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/failure.h"
#include "core/sasl/kerberos_login.h"

namespace kz::net {

// Not a Failure, because callers branch on the library's error code.
struct KerberosError {
  krb5_error_code code = 0;
  Failure failure;  // what failed, the library's reason and a remedy
};
template <class T = void>
using KerberosResult = std::expected<T, KerberosError>;

// `action` completes "cannot ...". `reason` may hold names that a peer chose.
std::unexpected<KerberosError> kerberos_error(std::string_view action, krb5_error_code code, std::string_view reason);

// The keys of a login. The keytab exists while this object does.
struct OwnKeys {
  std::string keytab;       // the name of a keytab in memory
  bool other_case = false;  // the file has the principal only in another case
  bool only_rc4 = true;
  // Replaces the remedy if the type of these keys is the probable cause.
  KerberosError explain(KerberosError error) const;
};

class Krb5Session {
 public:
  static KerberosResult<Krb5Session> open();

  std::string default_realm() const;      // may be empty
  bool canonicalizes_host_names() const;  // dns_canonicalize_hostname
  // The realm that krb5.conf assigns to the host, or else the default realm.
  std::string realm_of(const std::string& host) const;

  // Checks that the keytab has a key for the login's principal.
  KerberosResult<> check_keytab(const sasl::KerberosLogin& login) const;
  // Copies the keys of the login's principal, or all keys for "*", to a keytab in memory. Like Java, it ignores the
  // case of the principal, but only if no entry matches exactly.
  KerberosResult<std::shared_ptr<const OwnKeys>> own_keys(const sasl::KerberosLogin& login) const;
  // Checks that the login's ticket cache belongs to its principal, and has a ticket that has not expired.
  KerberosResult<> check_cache(const sasl::KerberosLogin& login) const;
  // Replaces the content of `cache` with a ticket-granting ticket from the KDC. Returns how many seconds the KDC's
  // clock is ahead.
  KerberosResult<int64_t> log_in(const sasl::KerberosLogin& login, const std::string& cache) const;
  void destroy_cache(const std::string& cache) const;

 private:
  explicit Krb5Session(krb5_context context) : context_(context, krb5_free_context) {}
  // The library's name for the login's keytab.
  std::string keytab_name(const sasl::KerberosLogin& login) const;
  KerberosResult<> checked(std::string_view action, krb5_error_code code) const;

  std::shared_ptr<_krb5_context> context_;
};

// Selects krb5.conf for the process. If `error` is not empty, every later session fails with it.
void set_krb5_config(const std::string& path, std::string error);

}  // namespace kz::net
