#include "net/kerberos/krb5_session.h"

#include <fmt/format.h>
#include <profile.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <ranges>

#include "core/base/assert_may_block.h"
#include "core/base/guarded.h"
#include "core/base/result.h"
#include "core/sasl/krb5_conf.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::net {
namespace {

constexpr size_t kReasonBytesMax = 300;
constexpr size_t kConfigBytesMax = 256 * 1024;  // searched for a line to name

// An object of the library, which needs its context to be released.
template <class T, auto kRelease>
struct Krb5Object {
  explicit Krb5Object(krb5_context c) : context(c) {}
  ~Krb5Object() {
    if (value) kRelease(context, value);
  }
  Krb5Object(const Krb5Object&) = delete;
  Krb5Object& operator=(const Krb5Object&) = delete;
  krb5_context context;
  T value{};
};
using Krb5Principal = Krb5Object<krb5_principal, krb5_free_principal>;
using Krb5Keytab = Krb5Object<krb5_keytab, krb5_kt_close>;
using Krb5Cache = Krb5Object<krb5_ccache, krb5_cc_close>;

Guarded<std::string>& config_error() {
  static auto* const error = new Guarded<std::string>;  // workers may outlive main()
  return *error;
}

const char* kerberos_remedy(krb5_error_code code) {
  switch (code) {
    case KRB5KRB_AP_ERR_SKEW:
    case KRB5KRB_AP_ERR_TKT_NYV:
    case KRB5_KDCREP_SKEW:
    case KRB5KDC_ERR_NEVER_VALID:
      return "synchronize the clocks of the client, the server and the KDC, for example with NTP";
    case KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN:
      return "check the service name, and connect to the server by the host name in its principal";
    case KRB5KDC_ERR_C_PRINCIPAL_UNKNOWN:
      return "correct the principal in the JAAS configuration, or create it in the KDC";
    case KRB5KDC_ERR_PREAUTH_FAILED:
    case KRB5_PREAUTH_FAILED:
    case KRB5KRB_AP_ERR_BAD_INTEGRITY:
    case KRB5KRB_AP_ERR_BADKEYVER:
    case KRB5KRB_AP_ERR_NOKEY:
      return "to check the key versions, compare `klist -k KEYTAB` with `kvno PRINCIPAL`";
    case KRB5KRB_AP_ERR_NOT_US:
    case KRB5KRB_AP_WRONG_PRINC:
      return "the client's service name and the host name that it connects to must match the server's principal";
    case KRB5_KT_NOTFOUND:
      return "`klist -k KEYTAB` lists the principals that the JAAS configuration can name";
    case KRB5_KEYTAB_BADVNO:
    case KRB5_KT_FORMAT:
      return "set keyTab in the JAAS configuration to a keytab from kadmin, ktutil or ktpass";
    case KRB5_KDC_UNREACH:
    case KRB5_REALM_UNKNOWN:
    case KRB5_REALM_CANT_RESOLVE:
      return "check that the KDC is running and that krb5.conf has its address";
    case KRB5_CONFIG_NODEFREALM:
    case KRB5_CONFIG_BADFORMAT:
      return "check /etc/krb5.conf, or the file in KRB5_CONFIG or -Djava.security.krb5.conf";
    case KRB5_FCC_NOFILE:
    case KRB5_CC_NOTFOUND:
    case KRB5_PRINC_NOMATCH:
    case KRB5KRB_AP_ERR_TKT_EXPIRED:
      return "get a ticket with `kinit`";
    case EACCES:
    case ENOENT:
      return "check the path, and that this user may access it";
    default:
      return nullptr;
  }
}

// Returns "FILE:LINE: ..." if a line of krb5.conf may have caused the error, and otherwise "".
std::string config_advice(krb5_error_code code) {
  constexpr krb5_error_code kCodes[] = {EINVAL,
                                        PROF_BAD_INTEGER,
                                        PROF_BAD_BOOLEAN,
                                        KRB5_DELTAT_BADFORMAT,
                                        KRB5_KDC_UNREACH,
                                        KRB5_REALM_UNKNOWN,
                                        KRB5_REALM_CANT_RESOLVE,
                                        KRB5_CONFIG_BADFORMAT,
                                        KRB5_CONFIG_NODEFREALM};
  if (std::ranges::count(kCodes, code) == 0) return {};
  assert_may_block("krb5.conf");
  const char* const paths = std::getenv("KRB5_CONFIG");
  for (const auto part : std::views::split(std::string_view(paths == nullptr ? "/etc/krb5.conf" : paths), ':')) {
    const std::string path(part.begin(), part.end());
    std::string text(kConfigBytesMax, '\0');
    text.resize(static_cast<size_t>(std::ifstream(path).read(text.data(), kConfigBytesMax).gcount()));
    const std::string advice = sasl::krb5_conf_advice(text);
    if (!advice.empty()) return fmt::format("{}:{}", escape_controls(path), advice);
  }
  return {};
}

bool same_name_ignoring_case(krb5_context context, krb5_principal a, krb5_principal b) {
  Krb5Object<char*, krb5_free_unparsed_name> first(context), second(context);
  return krb5_unparse_name(context, a, &first.value) == 0 && krb5_unparse_name(context, b, &second.value) == 0 &&
         equals_ignore_case(first.value, second.value);
}

}  // namespace

KerberosError OwnKeys::explain(KerberosError error) const {
  constexpr krb5_error_code kCodes[] = {KRB5_KT_NOTFOUND,         KRB5_PREAUTH_FAILED,  KRB5KDC_ERR_PREAUTH_FAILED,
                                        KRB5KRB_AP_ERR_BADKEYVER, KRB5KRB_AP_ERR_NOKEY, KRB5KDC_ERR_ETYPE_NOSUPP};
  if (!only_rc4 || std::ranges::count(kCodes, error.code) == 0) return error;
  error.failure.remedy =
      "the keytab has only RC4 keys for this principal, and KDCs now use AES: export a keytab with AES keys, and "
      "check it with `klist -ke KEYTAB`";
  return error;
}

std::unexpected<KerberosError> kerberos_error(std::string_view action, krb5_error_code code, std::string_view reason) {
  std::string message =
      fmt::format("Kerberos: cannot {}: {}", action, escape_controls(reason.substr(0, kReasonBytesMax)));
  std::ranges::replace(message, '\n', ' ');
  std::string remedy = kerberos_remedy(code) == nullptr ? "" : kerberos_remedy(code);
  if (const std::string advice = config_advice(code); !advice.empty()) append_separated(remedy, "; ", advice);
  return std::unexpected(KerberosError{code, {.message = message, .remedy = remedy}});
}

void set_krb5_config(const std::string& path, std::string error) {
  config_error().with([&](std::string& current) { current = std::move(error); });
  // The GSS-API takes its configuration only from the environment. Later calls, when threads run, change nothing.
  const char* const current = std::getenv("KRB5_CONFIG");
  if (!path.empty() && (current == nullptr || path != current)) ::setenv("KRB5_CONFIG", path.c_str(), 1);
}

KerberosResult<Krb5Session> Krb5Session::open() {
  assert_may_block("krb5.conf");  // keytabs and ticket caches are read through a session too
  if (std::string error = config_error().with([](const std::string& e) { return e; }); !error.empty())
    return std::unexpected(KerberosError{0, {std::move(error)}});
  krb5_context context = nullptr;
  const krb5_error_code code = krb5_init_context(&context);
  Krb5Session session(context);
  KZ_RETURN_IF_ERROR(session.checked("read krb5.conf", code));
  return session;
}

KerberosResult<> Krb5Session::checked(std::string_view action, krb5_error_code code) const {
  if (code == 0) return {};
  Krb5Object<const char*, krb5_free_error_message> reason(context_.get());
  reason.value = krb5_get_error_message(context_.get(), code);
  return kerberos_error(action, code, reason.value);
}

std::string Krb5Session::default_realm() const {
  Krb5Object<char*, krb5_free_default_realm> realm(context_.get());
  return krb5_get_default_realm(context_.get(), &realm.value) == 0 ? realm.value : "";
}

bool Krb5Session::canonicalizes_host_names() const {
  profile_t profile = nullptr;
  int value = 1;  // as in Java, also for "fallback"
  if (krb5_get_profile(context_.get(), &profile) != 0) return true;
  profile_get_boolean(profile, "libdefaults", "dns_canonicalize_hostname", nullptr, value, &value);
  profile_release(profile);
  return value != 0;
}

std::string Krb5Session::realm_of(const std::string& host) const {
  Krb5Object<char**, krb5_free_host_realm> realms(context_.get());
  const bool mapped = krb5_get_host_realm(context_.get(), host.c_str(), &realms.value) == 0 &&
                      realms.value[0] != nullptr && realms.value[0][0] != '\0';
  return mapped ? realms.value[0] : default_realm();
}

std::string Krb5Session::keytab_name(const sasl::KerberosLogin& login) const {
  if (!login.keytab.empty()) return "FILE:" + login.keytab;
  char name[MAX_KEYTAB_NAME_LEN] = "";
  krb5_kt_default_name(context_.get(), name, sizeof name);
  return name;
}

KerberosResult<> Krb5Session::check_keytab(const sasl::KerberosLogin& login) const {
  KZ_RETURN_IF_ERROR(own_keys(login));
  return {};
}

KerberosResult<std::shared_ptr<const OwnKeys>> Krb5Session::own_keys(const sasl::KerberosLogin& login) const {
  struct Copy {
    Krb5Session session;  // outlives the keytab
    Krb5Keytab keytab;
    OwnKeys keys{};
  };

  krb5_context context = context_.get();
  const std::string name = keytab_name(login), action = "read the keytab " + name;
  const std::shared_ptr<Copy> copy(new Copy{*this, Krb5Keytab(context)});
  OwnKeys& keys = copy->keys;
  keys.keytab = fmt::format("MEMORY:kz-{}", static_cast<const void*>(copy.get()));
  Krb5Keytab file(context);
  Krb5Principal principal(context);
  KZ_RETURN_IF_ERROR(checked(action, krb5_kt_resolve(context, keys.keytab.c_str(), &copy->keytab.value)));
  KZ_RETURN_IF_ERROR(checked(action, krb5_kt_resolve(context, name.c_str(), &file.value)));

  KerberosResult<> found;
  if (login.principal != "*") {
    KZ_RETURN_IF_ERROR(checked("use the principal " + login.principal,
                               krb5_parse_name(context, login.principal.c_str(), &principal.value)));
    krb5_keytab_entry entry{};
    found = checked(action, krb5_kt_get_entry(context, file.value, principal.value, 0, 0, &entry));
    if (found) krb5_free_keytab_entry_contents(context, &entry);
    keys.other_case = !found;
  }

  krb5_kt_cursor cursor{};
  KZ_RETURN_IF_ERROR(checked(action, krb5_kt_start_seq_get(context, file.value, &cursor)));
  krb5_error_code code = 0;
  for (krb5_keytab_entry entry{}; code == 0 && krb5_kt_next_entry(context, file.value, &entry, &cursor) == 0;) {
    krb5_keytab_entry own = entry;
    if (keys.other_case && same_name_ignoring_case(context, entry.principal, principal.value))
      own.principal = principal.value;
    if (principal.value == nullptr || krb5_principal_compare(context, own.principal, principal.value) != 0) {
      code = krb5_kt_add_entry(context, copy->keytab.value, &own);
      keys.only_rc4 &= own.key.enctype == ENCTYPE_ARCFOUR_HMAC;
      found = {};
    }
    krb5_free_keytab_entry_contents(context, &entry);
  }
  krb5_kt_end_seq_get(context, file.value, &cursor);

  KZ_RETURN_IF_ERROR(checked(action, code));
  KZ_RETURN_IF_ERROR(found);
  return std::shared_ptr<const OwnKeys>(copy, &keys);
}

KerberosResult<> Krb5Session::check_cache(const sasl::KerberosLogin& login) const {
  krb5_context context = context_.get();
  const char* const name = login.cache.empty() ? krb5_cc_default_name(context) : login.cache.c_str();
  const std::string action = fmt::format("use the ticket cache {}", name == nullptr ? "" : name);
  Krb5Cache cache(context);
  Krb5Principal owner(context), wanted(context);
  KZ_RETURN_IF_ERROR(checked(action, krb5_cc_resolve(context, name, &cache.value)));
  KZ_RETURN_IF_ERROR(checked(action, krb5_cc_get_principal(context, cache.value, &owner.value)));
  if (!login.principal.empty()) {
    KZ_RETURN_IF_ERROR(checked(action, krb5_parse_name(context, login.principal.c_str(), &wanted.value)));
    if (krb5_principal_compare(context, owner.value, wanted.value) == 0)
      return kerberos_error(action, KRB5_PRINC_NOMATCH, "it does not belong to " + login.principal);
  }
  krb5_cc_cursor cursor{};
  KZ_RETURN_IF_ERROR(checked(action, krb5_cc_start_seq_get(context, cache.value, &cursor)));
  krb5_timestamp now = 0;
  krb5_timeofday(context, &now);  // the cache has set the offset to the KDC's clock
  bool valid = false;
  for (krb5_creds ticket{}; krb5_cc_next_cred(context, cache.value, &cursor, &ticket) == 0;) {
    valid |= static_cast<uint32_t>(ticket.times.endtime) > static_cast<uint32_t>(now);
    krb5_free_cred_contents(context, &ticket);
  }
  krb5_cc_end_seq_get(context, cache.value, &cursor);
  if (!valid) return kerberos_error(action, KRB5KRB_AP_ERR_TKT_EXPIRED, "its tickets have expired");
  return {};
}

KerberosResult<int64_t> Krb5Session::log_in(const sasl::KerberosLogin& login, const std::string& cache_name) const {
  KZ_TRY(const auto keys, own_keys(login));
  krb5_context context = context_.get();
  // Only a file handles key versions that have wrapped around.
  const std::string name = keys->other_case ? keys->keytab : keytab_name(login);
  const std::string action = fmt::format("log in as {} with the keytab {}", login.principal, keytab_name(login));
  Krb5Principal principal(context);
  Krb5Keytab keytab(context);
  Krb5Cache cache(context);
  Krb5Object<krb5_get_init_creds_opt*, krb5_get_init_creds_opt_free> options(context);
  KZ_RETURN_IF_ERROR(checked(action, krb5_parse_name(context, login.principal.c_str(), &principal.value)));
  KZ_RETURN_IF_ERROR(checked(action, krb5_kt_resolve(context, name.c_str(), &keytab.value)));
  KZ_RETURN_IF_ERROR(checked(action, krb5_cc_resolve(context, cache_name.c_str(), &cache.value)));
  KZ_RETURN_IF_ERROR(checked(action, krb5_get_init_creds_opt_alloc(context, &options.value)));
  KZ_RETURN_IF_ERROR(checked(action, krb5_get_init_creds_opt_set_out_ccache(context, options.value, cache.value)));
  krb5_creds ticket{};
  const auto granted = checked(
      action, krb5_get_init_creds_keytab(context, &ticket, principal.value, keytab.value, 0, nullptr, options.value));
  if (!granted) return std::unexpected(keys->explain(granted.error()));
  // The library's timestamps are unsigned.
  const int64_t ahead = int64_t{static_cast<uint32_t>(ticket.times.authtime)} - std::time(nullptr);
  krb5_free_cred_contents(context, &ticket);
  return ahead;
}

void Krb5Session::destroy_cache(const std::string& name) const {
  krb5_ccache cache = nullptr;
  if (krb5_cc_resolve(context_.get(), name.c_str(), &cache) == 0) krb5_cc_destroy(context_.get(), cache);
}

}  // namespace kz::net
