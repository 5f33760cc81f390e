// ClientService runs the client ports and, while the server serves, a Pipeline whose effects it executes. Without a
// pipeline, it responds to four-letter words and closes all other connections.
// Source: ServerCnxnFactory, NettyServerCnxnFactory @ 3.8.0. Owned by the server; all calls on its reactor.
#pragma once
#include "cmd/server/zookeeper/client_hooks.h"
#include "cmd/server/zookeeper/deadline_timer.h"
#include "cmd/server/zookeeper/quorum_monitor.h"
#include "cmd/server/zookeeper/zk_database.h"
#include "core/base/failure.h"
#include "core/text/host_port.h"
#include "core/zk/pipeline/pipeline.h"
#include "net/lookup.h"

namespace kz::server {

class ClientService final : public net::ZkConnectionHandler {
 public:
  // What only a server in an ensemble has.
  struct Ensemble {
    QuorumMonitor& monitor;
    std::function<const zk::EnsembleInfo*()> info;
    std::function<void()> on_output;  // responses wait for flush(); a standalone server sends them after each step
    std::function<void()> on_step;    // the pipeline may have called its Broadcast
  };
  struct Role {
    const char* mode = "standalone";  // for srvr
    bool read_only = false;
    bool accepts_sessions = true;  // false on a leader with leaderServes=no
    std::optional<Zxid> propose_after{};
  };
  ClientService(ServerContext& context, ZkDatabase& db, std::optional<Ensemble> ensemble = std::nullopt)
      : context_(context), db_(db), ensemble_(std::move(ensemble)) {}

  // Loads the keytab if the JAAS file's Server section uses Kerberos.
  Fallible<void> load_kerberos();
  // Starts the admin server and the metrics endpoint, and binds clientPort and secureClientPort.
  std::expected<void, StartFailure> open(BackupCommands::Server backup);
  // Accepts new connections at `to` instead of clientPort. Existing connections stay open. If `to` cannot be bound,
  // the error is logged and clientPort stays as it is.
  void move_port(const HostPort& to);
  // Serves a connected socket, and takes ownership of it.
  void adopt(int fd);
  // `hooks` outlives the service.
  void set_hooks(ClientHooks& hooks) { hooks_ = &hooks; }
  void close();
  uint16_t port() const { return port_; }  // the bound clientPort, or 0

  void start_serving(zk::Broadcast& broadcast, const Role& role);
  void stop_serving();                                        // closes the pipeline's connections
  zk::Pipeline* pipeline() const { return pipeline_.get(); }  // null unless serving
  // If the server is serving, invokes input(pipeline, args..., now, effects) and executes the effects.
  template <class Input, class... Args>
  void step(Input input, Args&&... args) {
    if (!pipeline_ || !context_.running()) return;
    // Each step has its own effect list, so that a nested step does not see the effects of the outer one.
    zk::Effects effects = std::exchange(spare_effects_, {});
    std::invoke(input, *pipeline_, std::forward<Args>(args)..., context_.reactor.now(), effects);
    run(std::move(effects));
    if (ensemble_) ensemble_->on_step();
    if (pipeline_) timer_.arm(pipeline_->deadline());
  }
  // Sends the queued responses, with one system call per connection.
  void flush();
  // Returns what the four-letter word `word` shows.
  zk::ServerInfo info(zk::InfoNeeds needs, std::string_view word);

 private:
  void on_accept(ConnId conn, const std::string& ip, uint16_t port) override;
  void on_secured(ConnId conn, const std::string& subject) override;
  void on_four_letter(ConnId conn, const std::string& word, const std::string& args) override;
  void on_frame(ConnId conn, Slice frame) override;
  void on_alive(ConnId conn) override { step(&zk::Pipeline::on_alive, conn); }
  void on_closed(ConnId conn, Error why) override;

  std::expected<void, StartFailure> bind();
  // `key` is the port's name in zoo.cfg. Returns the bound port.
  std::expected<uint16_t, StartFailure> listen(const HostPort& address, const char* key, net::TlsConfig tls);
  const zk::ServerEnvironment& environment_of(std::string_view word);
  bool tracks(ConnId conn) const { return pipeline_ && pipeline_->connections().find(conn); }
  void drop(ConnId conn);
  void run(zk::Effects effects);
  void execute(zk::Send& e);
  void execute(zk::Close& e);
  void execute(zk::Pause& e) { link_->pause(e.conn); }
  void execute(zk::Resume& e) { link_->resume(e.conn); }
  void execute(zk::Append& e);

  ServerContext& context_;
  ZkDatabase& db_;
  std::optional<Ensemble> ensemble_;
  ClientHooks* hooks_ = nullptr;
  zk::GssapiFactory gssapi_;
  std::unique_ptr<zk::Pipeline> pipeline_;
  bool accepts_sessions_ = true;
  std::unique_ptr<net::ZkServerConnections> link_;
  std::optional<HostPort> address_;  // as configured; empty without clientPort
  net::AddressLookup new_address_{context_.reactor};
  uint16_t port_ = 0;
  net::TlsConfig port_tls_;    // of clientPort; empty without port unification
  zk::Effects spare_effects_;  // empty; keeps its capacity for the next step
  boost::unordered_flat_map<ConnId, Chain> outgoing_;
  DeadlineTimer timer_{context_.reactor, [this] { step(&zk::Pipeline::on_tick); }};
  Lifetime lifetime_;
};

}  // namespace kz::server
