// SASL GSSAPI (RFC 4752) without a security layer, as Kafka and ZooKeeper use it.
//   client: AP-REQ            server: AP-REP, only if the client asked for mutual authentication
//   client: an empty token    server: wrap(layers:1 buffer_size:3)
//   client: wrap(layer:1 buffer_size:3 authorization_id)
// The Kerberos library blocks on files, DNS and the KDC. Protocol code therefore uses a GssapiExchange, which runs
// GssapiServer or GssapiClient on another thread. net/kerberos implements it.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/executor.h"
#include "core/base/failure.h"
#include "core/sasl/mechanism.h"

namespace kz::sasl {

inline constexpr const char* kGssapi = "GSSAPI";
inline constexpr size_t kGssapiTokenBytesMax = 64 * 1024;  // also Active Directory's limit
inline constexpr char kGssapiFirstByte = 0x60;             // of the client's first token (RFC 2743, section 3.1)

// The client of an exchange.
struct KerberosPeer {
  std::string principal;         // as authenticated by the KDC: "kafka/host@REALM"
  std::string default_realm;     // from this host's krb5.conf; may be empty
  std::string authorization_id;  // as claimed by the client; may be empty
};

struct GssapiStep : Step {
  KerberosPeer peer{};  // set on a server with kDone
  bool last = false;    // on a client: the server is authenticated, and has only to confirm this token
};

// One security context of the GSS-API (RFC 2743). The calls may block. Errors are one line with the cause and a remedy.
class GssContext {
 public:
  using Token = Fallible<std::string>;
  virtual ~GssContext() = default;
  // Consumes the peer's token, or an empty one to start as the client. Returns the token to send, which may be empty.
  virtual Token establish(std::string_view token) = 0;
  virtual bool established() const = 0;
  // The remaining functions need an established context. Messages are signed, not encrypted.
  virtual KerberosPeer client() const = 0;
  virtual Token wrap(std::string_view message) = 0;
  virtual Token unwrap(std::string_view token) = 0;
};

// One side of an exchange. Not thread-safe. It releases its context when it ends; later steps fail.
class GssapiMechanism {
 public:
  virtual ~GssapiMechanism() = default;
  GssapiStep step(std::string_view token);

 protected:
  explicit GssapiMechanism(std::unique_ptr<GssContext> context) : context_(std::move(context)) {}
  virtual Fallible<GssapiStep> advance(GssContext& context, std::string_view token) = 0;

 private:
  std::unique_ptr<GssContext> context_;
};

// The last step has no token for the client.
class GssapiServer final : public GssapiMechanism {
 public:
  explicit GssapiServer(std::unique_ptr<GssContext> context) : GssapiMechanism(std::move(context)) {}

 private:
  Fallible<GssapiStep> advance(GssContext& context, std::string_view token) override;
  bool offered_ = false;
};

// Steps as sasl::Client does. The server's empty response to the last token yields kDone.
class GssapiClient final : public GssapiMechanism {
 public:
  explicit GssapiClient(std::unique_ptr<GssContext> context) : GssapiMechanism(std::move(context)) {}

 private:
  Fallible<GssapiStep> advance(GssContext& context, std::string_view token) override;
  bool chosen_ = false;
};

// Runs a GssapiMechanism without blocking the caller. Use and destroy it on the executor that it was created with,
// before that executor is destroyed. Destroying it cancels the step in progress, also from within the callback.
class GssapiExchange {
 public:
  using OnStep = std::function<void(GssapiStep)>;
  virtual ~GssapiExchange() = default;
  // Starts a step. Its result is passed to the callback in a later event. Only one step may be in progress.
  virtual void step(std::string_view token) = 0;
  // Tells a client that the server rejected it. The next exchange with that server gets new tickets, in case the
  // server's key has changed.
  virtual void on_rejected() = 0;
};

// These create exchanges, and are thread-safe. `host` is the server's name, as the client was given it.
using GssapiAcceptor = std::function<std::unique_ptr<GssapiExchange>(Executor&, GssapiExchange::OnStep)>;
using GssapiInitiator =
    std::function<std::unique_ptr<GssapiExchange>(const std::string& host, Executor&, GssapiExchange::OnStep)>;

}  // namespace kz::sasl
