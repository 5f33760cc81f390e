// AuthenticationHelper adds identities to a connection from auth packets, SASL exchanges and its certificate. It
// responds to the client, and closes the connection after a failure.
// Source: ZooKeeperServer.processPacket, processSasl @ 3.8.0. Owned by the pipeline; not thread-safe.
#pragma once
#include <functional>

#include "core/base/random_bytes.h"
#include "core/zk/pipeline/server_cnxns.h"

namespace kz::zk {

using GssapiFactory = std::function<std::unique_ptr<sasl::GssapiExchange>(ConnId)>;

class AuthenticationHelper {
 public:
  AuthenticationHelper(const ZooConfig& config, const Authenticator& auth, ServerCnxns& cnxns, Metrics& metrics)
      : config_(config), auth_(auth), cnxns_(cnxns), metrics_(metrics) {}

  // Sets the source of SASL nonces; without one, SASL is disabled. Call it before the first connection.
  void set_entropy(RandomBytes entropy) { entropy_ = std::move(entropy); }
  // Makes SASL use Kerberos. A connection owns its exchange. Call it before the first connection.
  void set_gssapi(GssapiFactory factory) { gssapi_ = std::move(factory); }

  // Call for a new TLS connection. `subject` is from the client certificate, or empty if there is none.
  void on_secured(ConnId conn, const std::string& subject);
  // `r` is positioned after the request header. These three may destroy `c`.
  void on_auth_packet(ServerCnxn& c, const RequestHeader& header, Reader& r, Effects& out);
  void on_sasl_packet(ServerCnxn& c, const RequestHeader& header, Reader& r, Effects& out);
  void on_gssapi_step(ServerCnxn& c, sasl::GssapiStep step, Effects& out);  // requires c.gssapi_xid

 private:
  // `user` is the authenticated user if the step is the last one.
  void respond_to_sasl(ServerCnxn& c, int32_t xid, const SaslStep& step, const std::string& user, Effects& out);

  const ZooConfig& config_;
  const Authenticator& auth_;
  ServerCnxns& cnxns_;
  Metrics& metrics_;
  RandomBytes entropy_;
  GssapiFactory gssapi_;
  log::Logger log_{kServerLogger};
};

}  // namespace kz::zk
