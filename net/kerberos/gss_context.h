// The security contexts of core/sasl/gssapi.h, on MIT's library. Private to net/kerberos. Creating a context does not
// block; its calls do.
#pragma once
#include <atomic>
#include <memory>
#include <string>

#include "core/base/failure.h"
#include "core/sasl/gssapi.h"
#include "core/sasl/kerberos_login.h"

namespace kz::net {

// The tickets of one client for one server. Only one context at a time may use them for its first step.
class ServiceTickets {
 public:
  ServiceTickets(sasl::KerberosLogin login, sasl::KerberosService service, std::string host);
  ~ServiceTickets();
  ServiceTickets(const ServiceTickets&) = delete;
  ServiceTickets& operator=(const ServiceTickets&) = delete;

  // These two are thread-safe. After distrust(), the next login tries to get new tickets with the keytab, if there is
  // one.
  std::string describe() const;
  void distrust() { distrusted_ = true; }
  // Fails if the clock differed too much from the KDC's when the keytab was last used.
  Fallible<void> check_clock() const;

 private:
  friend class ClientContext;
  const sasl::KerberosLogin login_;
  const sasl::KerberosService service_;
  const std::string host_;
  const std::string cache_;  // the name of a cache in memory
  std::atomic<bool> distrusted_ = false;
  bool usable_ = false;  // whether that cache has tickets
  std::string server_principal_;
  int64_t kdc_ahead_seconds_ = 0;
};

std::unique_ptr<sasl::GssContext> client_context(std::shared_ptr<ServiceTickets> tickets);
std::unique_ptr<sasl::GssContext> server_context(sasl::KerberosLogin login);

// Checks the keytab and the replay cache.
Fallible<void> check_server_keys(const sasl::KerberosLogin& login);
// Checks the ticket cache or the keytab.
Fallible<void> check_client_credentials(const sasl::KerberosLogin& login);

}  // namespace kz::net
