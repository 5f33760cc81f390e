// Kerberos logins with MIT's GSS-API library. The library blocks, so the steps of core/sasl/gssapi.h run on worker
// threads. Steps that may wait for the KDC have threads of their own, so a dead KDC delays only the logins that need a
// new ticket. A server never contacts the KDC to accept a login.
// Thread-safe. The functions in this header read files. Errors are one line with the cause and a remedy.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "core/base/failure.h"
#include "core/sasl/gssapi.h"
#include "core/sasl/kerberos_login.h"

namespace kz::net {

// Applies the system properties java.security.krb5.* to the process. Call it before any thread uses Kerberos.
void configure_kerberos(const std::map<std::string, std::string>& system_properties);

// For a privileged process that acts on another user's settings: it never runs the library after this call.
// kerberos_initiator() calls `initiator_for`, configure_kerberos() and check_kerberos_client() do nothing, and the
// other functions fail. Call it before the process has other threads.
using InitiatorFactory = std::function<sasl::GssapiInitiator(const sasl::KerberosClient&)>;
void delegate_kerberos(InitiatorFactory initiator_for);

// Fails unless the keytab has a key for the principal. The keytab is read for each login, so new keys need no restart.
Fallible<sasl::GssapiAcceptor> kerberos_acceptor(const sasl::KerberosLogin& login);

// Checks that a client has a key or a ticket, without contacting the KDC.
Fallible<void> check_kerberos_client(const sasl::KerberosLogin& login);

// Tickets from a keytab are kept in memory, and replaced when a login finds them expired. Reads no files.
sasl::GssapiInitiator kerberos_initiator(const sasl::KerberosClient& client);

// The default realm of krb5.conf, or an empty string.
std::string kerberos_default_realm();

// For diagnosis: gets a ticket for the service on `host` from the KDC, compares the KDC's clock with this host's,
// and checks that `server` accepts the ticket. Blocks until the KDC responds or times out.
Fallible<void> try_kerberos_login(const sasl::KerberosLogin& client, const sasl::KerberosService& service,
                                  const std::string& host, const sasl::KerberosLogin& server);

}  // namespace kz::net
