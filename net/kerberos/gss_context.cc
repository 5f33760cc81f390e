#include "net/kerberos/gss_context.h"

#include <fmt/format.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdlib>
#include <utility>
#include <vector>

#include "core/base/assert_may_block.h"
#include "core/base/error_text.h"
#include "core/base/result.h"
#include "net/kerberos/krb5_session.h"
#include "net/kerberos/service_name.h"

namespace kz::net {
namespace {

constexpr int64_t kClockSkewSecondsMax = 300;  // the default of MIT, Java and Active Directory

OM_uint32 delete_gss_context(OM_uint32* minor, gss_ctx_id_t* context) {
  return gss_delete_sec_context(minor, context, GSS_C_NO_BUFFER);
}

template <class T, auto kRelease>
struct GssObject {
  GssObject() = default;
  ~GssObject() { reset(); }
  GssObject(const GssObject&) = delete;
  GssObject& operator=(const GssObject&) = delete;
  void reset() {
    OM_uint32 minor = 0;
    kRelease(&minor, &value);
  }
  T value{};
};
using GssName = GssObject<gss_name_t, gss_release_name>;
using GssCredentials = GssObject<gss_cred_id_t, gss_release_cred>;
struct GssBuffer : GssObject<gss_buffer_desc, gss_release_buffer> {
  std::string text() const {
    return value.length == 0 ? "" : std::string(static_cast<const char*>(value.value), value.length);
  }
};

// The library does not write to its input.
gss_buffer_desc gss_input(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }

// Calls `function` with the address of the minor status, which is a Kerberos error code.
template <class Function>
KerberosResult<OM_uint32> gss_call(std::string_view action, Function function) {
  OM_uint32 minor = 0, ignored = 0, more = 0;
  const OM_uint32 major = function(&minor);
  if (!GSS_ERROR(major)) return major;
  // Kerberos' codes are negative, and errno values are small. For the codes in between, the major status says more.
  constexpr OM_uint32 kErrnoMax = 255;
  const auto code = static_cast<krb5_error_code>(minor);
  const bool specific = code < 0 || (minor != 0 && (minor <= kErrnoMax || GSS_ROUTINE_ERROR(major) == GSS_S_FAILURE));
  GssBuffer reason;
  gss_display_status(&ignored, specific ? minor : major, specific ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, GSS_C_NO_OID,
                     &more, &reason.value);
  return kerberos_error(action, code, reason.text());
}

KerberosResult<> import_principal(const std::string& principal, GssName& out) {
  gss_buffer_desc text = gss_input(principal);
  KZ_RETURN_IF_ERROR(gss_call("use the principal " + principal, [&](OM_uint32* minor) {
    return gss_import_name(minor, &text, GSS_KRB5_NT_PRINCIPAL_NAME, &out.value);
  }));
  return {};
}

// Only for Kerberos itself, so that the library's other mechanisms (SPNEGO, IAKERB) never see a client's token.
// An empty principal means any. Elements of `store` with an empty value are left out.
KerberosResult<> acquire_credentials(std::string_view action, const std::string& principal, gss_cred_usage_t usage,
                                     std::vector<gss_key_value_element_desc> store, GssCredentials& out) {
  GssName name;
  if (!principal.empty()) KZ_RETURN_IF_ERROR(import_principal(principal, name));
  std::erase_if(store, [](const auto& element) { return element.value[0] == '\0'; });
  const gss_key_value_set_desc elements{static_cast<OM_uint32>(store.size()), store.data()};
  gss_OID_set_desc mechanisms{1, gss_mech_krb5};
  KZ_RETURN_IF_ERROR(gss_call(action, [&](OM_uint32* minor) {
    return gss_acquire_cred_from(minor, name.value, GSS_C_INDEFINITE, &mechanisms, usage,
                                 store.empty() ? GSS_C_NO_CRED_STORE : &elements, &out.value, nullptr, nullptr);
  }));
  return {};
}

// The library can only keep its replay cache in a file, by default in /var/tmp. A file in memory also works on a full
// or read-only disk. Returns an empty string, for the library's choice, if the user has made one or /proc is missing.
const std::string& replay_cache() {
  static const auto* const name = new std::string([] {
    for (const char* variable : {"KRB5RCACHENAME", "KRB5RCACHETYPE", "KRB5RCACHEDIR"}) {
      if (std::getenv(variable) != nullptr) return std::string();
    }
    const std::string path = fmt::format("/proc/self/fd/{}", ::memfd_create("kerberos-replay-cache", MFD_CLOEXEC));
    return ::access(path.c_str(), W_OK) == 0 ? "file2:" + path : std::string();
  }());
  return *name;
}

template <class T>
Fallible<T> with_message(KerberosResult<T> result) {
  if (!result) return std::unexpected(result.error().failure);
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    return std::move(*result);
  }
}

}  // namespace

// What both sides have in common.
class MitContext : public sasl::GssContext {
 public:
  ~MitContext() override { assert_may_block("krb5.conf"); }
  Token establish(std::string_view token) final { return with_message(advance(token)); }
  bool established() const final { return !client_.principal.empty(); }
  sasl::KerberosPeer client() const final { return client_; }

  Token wrap(std::string_view message) final {
    gss_buffer_desc in = gss_input(message);
    GssBuffer out;
    KZ_RETURN_IF_ERROR(with_message(gss_call("sign a message", [&](OM_uint32* minor) {
      return gss_wrap(minor, context_.value, 0, GSS_C_QOP_DEFAULT, &in, nullptr, &out.value);
    })));
    return out.text();
  }

  Token unwrap(std::string_view token) final {
    gss_buffer_desc in = gss_input(token);
    GssBuffer out;
    KZ_RETURN_IF_ERROR(with_message(gss_call("verify the peer's message", [&](OM_uint32* minor) {
      return gss_unwrap(minor, context_.value, &in, &out.value, nullptr, nullptr);
    })));
    return out.text();
  }

 protected:
  virtual KerberosResult<std::string> advance(std::string_view token) = 0;

  // `client` does not come from gss_inquire_context(), which fails if the ticket has expired during the exchange.
  KerberosResult<> set_status(OM_uint32 status, const GssName& client) {
    if ((status & GSS_S_CONTINUE_NEEDED) != 0) return {};
    constexpr std::string_view kAction = "identify the client";
    GssBuffer text;
    KZ_RETURN_IF_ERROR(gss_call(
        kAction, [&](OM_uint32* minor) { return gss_display_name(minor, client.value, &text.value, nullptr); }));
    // Anyone can get such a ticket (RFC 8062), and the rule DEFAULT would map it to a user.
    if (text.text().starts_with("WELLKNOWN/ANONYMOUS@")) return kerberos_error(kAction, 0, "its ticket is anonymous");
    client_.principal = text.text();
    return {};
  }

  GssObject<gss_ctx_id_t, delete_gss_context> context_;
  sasl::KerberosPeer client_;
};

class ServerContext final : public MitContext {
 public:
  explicit ServerContext(sasl::KerberosLogin login) : login_(std::move(login)) {}

 private:
  KerberosResult<std::string> advance(std::string_view token) override {
    KZ_TRY(const Krb5Session session, Krb5Session::open());
    client_.default_realm = session.default_realm();
    // Given a principal, the library would use only the key with the ticket's version number. Java also accepts the
    // right key under another number, as ktutil stores it. So the library gets this principal's keys, and may try them
    // all.
    KZ_TRY(const auto own, session.own_keys(login_));
    GssCredentials keys;
    KZ_RETURN_IF_ERROR(acquire_credentials("use the keys of " + login_.principal, "", GSS_C_ACCEPT,
                                           {{"keytab", own->keytab.c_str()}, {"rcache", replay_cache().c_str()}},
                                           keys));
    gss_buffer_desc in = gss_input(token);
    GssBuffer out;
    GssName client;
    const auto status = gss_call("accept a ticket for " + login_.principal, [&](OM_uint32* minor) {
      return gss_accept_sec_context(minor, &context_.value, keys.value, &in, GSS_C_NO_CHANNEL_BINDINGS, &client.value,
                                    nullptr, &out.value, nullptr, nullptr, nullptr);
    });
    if (!status) return std::unexpected(own->explain(status.error()));
    KZ_RETURN_IF_ERROR(set_status(*status, client));
    return out.text();
  }

  const sasl::KerberosLogin login_;
};

class ClientContext final : public MitContext {
 public:
  explicit ClientContext(std::shared_ptr<ServiceTickets> tickets) : tickets_(std::move(tickets)) {}

 private:
  KerberosResult<std::string> advance(std::string_view token) override {
    if (context_.value != GSS_C_NO_CONTEXT) {
      if (token.empty()) return kerberos_error("authenticate the server", 0, "it does not use Kerberos");
      return initiate("authenticate the server", token);
    }

    KZ_TRY(const Krb5Session session, Krb5Session::open());
    ServiceTickets& tickets = *tickets_;
    const sasl::KerberosLogin& login = tickets.login_;
    const bool distrusted = tickets.distrusted_.exchange(false);
    if (tickets.usable_ && !distrusted) {
      auto first = begin(tickets.cache_);
      // Any other error may be due to an expired ticket. A second attempt would wait for the same KDC again.
      if (first || first.error().code == KRB5_KDC_UNREACH) return first;
    }

    const sasl::KerberosService& service = tickets.service_;
    const std::string host = service_host(service, tickets.host_, session.canonicalizes_host_names());
    tickets.server_principal_ =
        fmt::format("{}/{}@{}", service.name, host, service.realm.empty() ? session.realm_of(host) : service.realm);

    if (login.use_cache) {
      const auto cached = session.check_cache(login);
      if (cached) return begin(login.cache);
      if (!login.use_keytab) return std::unexpected(cached.error());
    }

    const auto ahead = session.log_in(login, tickets.cache_);
    // A failure leaves the cache as it was, and the server may accept those tickets again.
    if (!ahead) return distrusted && tickets.usable_ ? begin(tickets.cache_) : std::unexpected(ahead.error());
    tickets.kdc_ahead_seconds_ = *ahead;
    tickets.usable_ = true;
    return begin(tickets.cache_);
  }

  KerberosResult<std::string> begin(const std::string& cache) {
    const std::string action = "get a ticket for " + tickets_->server_principal_;
    context_.reset();
    own_name_.reset();
    server_.reset();
    credentials_.reset();
    KZ_RETURN_IF_ERROR(import_principal(tickets_->server_principal_, server_));
    KZ_RETURN_IF_ERROR(acquire_credentials(action, tickets_->login_.principal, GSS_C_INITIATE,
                                           {{"ccache", cache.c_str()}}, credentials_));
    KZ_RETURN_IF_ERROR(gss_call(action, [&](OM_uint32* minor) {
      return gss_inquire_cred(minor, credentials_.value, &own_name_.value, nullptr, nullptr, nullptr);
    }));
    return initiate(action, {});
  }

  KerberosResult<std::string> initiate(std::string_view action, std::string_view token) {
    gss_buffer_desc in = gss_input(token);
    GssBuffer out;
    KZ_TRY(const OM_uint32 status, gss_call(action, [&](OM_uint32* minor) {
             return gss_init_sec_context(minor, credentials_.value, &context_.value, server_.value, gss_mech_krb5,
                                         GSS_C_MUTUAL_FLAG | GSS_C_INTEG_FLAG, 0, GSS_C_NO_CHANNEL_BINDINGS, &in,
                                         nullptr, &out.value, nullptr, nullptr);
           }));
    KZ_RETURN_IF_ERROR(set_status(status, own_name_));
    return out.text();
  }

  const std::shared_ptr<ServiceTickets> tickets_;
  GssName own_name_, server_;
  GssCredentials credentials_;
};

ServiceTickets::ServiceTickets(sasl::KerberosLogin login, sasl::KerberosService service, std::string host)
    : login_(std::move(login)),
      service_(std::move(service)),
      host_(std::move(host)),
      cache_(fmt::format("MEMORY:kz-{}", static_cast<const void*>(this))) {}

ServiceTickets::~ServiceTickets() {
  if (const auto session = Krb5Session::open()) session->destroy_cache(cache_);
}

std::string ServiceTickets::describe() const {
  return service_.name + "/" + (service_.host.empty() ? host_ : service_.host);
}

Fallible<void> ServiceTickets::check_clock() const {
  if (std::abs(kdc_ahead_seconds_) <= kClockSkewSecondsMax) return {};
  const std::string reason = fmt::format("Clock skew too great: this host's clock is {} seconds {} the KDC's",
                                         std::abs(kdc_ahead_seconds_), kdc_ahead_seconds_ > 0 ? "behind" : "ahead of");
  return std::unexpected(kerberos_error("use tickets", KRB5KRB_AP_ERR_SKEW, reason).error().failure);
}

std::unique_ptr<sasl::GssContext> client_context(std::shared_ptr<ServiceTickets> tickets) {
  return std::make_unique<ClientContext>(std::move(tickets));
}

std::unique_ptr<sasl::GssContext> server_context(sasl::KerberosLogin login) {
  return std::make_unique<ServerContext>(std::move(login));
}

Fallible<void> check_server_keys(const sasl::KerberosLogin& login) {
  if (!login.use_keytab) {
    return failure(
        "Kerberos: a server needs its keys: give Krb5LoginModule useKeyTab=true keyTab=\"FILE\" "
        "principal=\"NAME/HOST\"");
  }
  KZ_TRY(const Krb5Session session, with_message(Krb5Session::open()));
  KZ_RETURN_IF_ERROR(with_message(session.check_keytab(login)));
  if (!replay_cache().empty() || std::getenv("KRB5RCACHENAME") != nullptr || std::getenv("KRB5RCACHETYPE") != nullptr)
    return {};
  const char* directory = std::getenv("KRB5RCACHEDIR");
  if (directory == nullptr) directory = std::getenv("TMPDIR");
  if (directory == nullptr) directory = "/var/tmp";
  if (::access(directory, W_OK) == 0) return {};
  return failure(fmt::format("Kerberos: cannot keep a replay cache in {}: {}", directory,
                             error_text({Errc::kIo, "access", errno})),
                 "set KRB5RCACHEDIR to a directory that this user can write to");
}

Fallible<void> check_client_credentials(const sasl::KerberosLogin& login) {
  if (login.principal == "*")
    return failure("Kerberos: principal=\"*\" only accepts logins", "name a principal to log in as");
  KZ_TRY(const Krb5Session session, with_message(Krb5Session::open()));
  if (!login.use_keytab) return with_message(session.check_cache(login));
  if (login.use_cache && session.check_cache(login)) return {};
  return with_message(session.check_keytab(login));
}

}  // namespace kz::net
