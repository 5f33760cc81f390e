#include "cmd/server/zookeeper/zookeeper.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cerrno>
#include <random>
#include <type_traits>
#include <utility>

#include "cmd/process/random_bytes.h"
#include "cmd/server/zookeeper/client_ports.h"
#include "cmd/server/zookeeper/client_sasl.h"
#include "cmd/server/zookeeper/monitoring.h"
#include "cmd/server/zookeeper/zookeeper_commit.h"
#include "cmd/server/zookeeper/zookeeper_options.h"
#include "cmd/server/zookeeper/zookeeper_snapshot.h"
#include "core/base/error_text.h"
#include "core/zk/pipeline/pipeline.h"
#include "net/socket.h"
#include "net/zk/server_connections.h"
#include "storage/zk/data_dir.h"

namespace kz::server {

class ZooKeeperServer::Impl final : public net::ZkConnectionHandler {
 public:
  Impl(storage::FileSystem& fs, net::Reactor& reactor, ZooKeeperOptions options)
      : fs_(fs),
        reactor_(reactor),
        options_(std::move(options)),
        monitoring_(fs, options_.config),
        rng_(options_.seed != 0 ? options_.seed : std::random_device{}()) {}

  ~Impl() override { shut_down(); }

  std::expected<void, StartFailure> open() {
    auto gssapi = client_gssapi(options_.config, reactor_, [this](ConnId conn, sasl::GssapiStep result) {
      step([&](Now now, zk::Effects& out) { pipeline_->on_gssapi_step(conn, std::move(result), now, out); });
    });
    if (!gssapi) return std::unexpected(StartFailure{gssapi.error()});
    client_gssapi_ = std::move(*gssapi);
    auto dir = storage::zk::DataDir::open(fs_, data_dir_options(options_.config));
    if (!dir) return std::unexpected(as_start_failure(dir.error()));
    data_dir_ = std::move(*dir);
    auto database = std::make_unique<zk::Database>(tree_options(options_.config));
    const auto recovery = data_dir_->recover(*database);
    if (!recovery) return std::unexpected(as_start_failure(recovery.error()));
    logger_.info("Snapshot loaded, {} transactions replayed, last zxid 0x{:x}, {} znodes", recovery->txns,
                 recovery->last_zxid, database->tree.node_count());

    if (options_.expire_old_sessions) {
      for (auto& [session, timeout_ms] : database->sessions) timeout_ms = 0;
    }
    monitoring_.recovered(*recovery, *database);
    create_pipeline(std::move(database));
    commit_ = std::make_unique<GroupCommit>(
        reactor_, *data_dir_, options_.config, monitoring_.metrics(),
        [this](Zxid zxid) { step([&](Now now, zk::Effects& out) { pipeline_->on_durable(zxid, now, out); }); },
        [this](const std::string& why) { fatal(why); });
    snapshots_ = std::make_unique<Snapshots>(reactor_, *data_dir_, options_.config, rng_, monitoring_.metrics());
    snapshots_->recovered(*recovery, pipeline_->database());
    link_ = std::make_unique<net::ZkServerConnections>(reactor_, *this);
    step([this](Now now, zk::Effects& out) { pipeline_->start(now, out); });
    if (options_.expire_old_sessions) {
      step([this](Now now, zk::Effects& out) {
        now.mono = now.mono + ms(options_.config.tick_time_ms);  // timeouts are rounded up to the next tick
        pipeline_->on_tick(now, out);
      });
    }
    if (auto opened = monitoring_.open(reactor_, source(), backup_server(), true); !opened) return opened;
    auto bound = open_client_ports(*link_, options_.config, plain_client_address(options_.config));
    if (!bound) return std::unexpected(std::move(bound.error()));
    port_ = *bound;
    options_.dry_run ? shut_down() : snapshots_->start_purging();
    return {};
  }

  // Runs on the reactor. Stops accepting work, then writes the queued transactions and closes the log.
  void shut_down() {
    if (stopped_) return;
    stopped_ = true;
    reactor_.cancel(tick_timer_);
    monitoring_.close();
    if (link_) link_->stop_accepting();
    if (pipeline_ && link_) {
      pipeline_->close_all(effects_);
      run(effects_);
    }
    link_.reset();
    if (snapshots_) snapshots_->stop();
    if (commit_) commit_->stop();
    if (pipeline_) logger_.info("shutdown of server complete");
  }

  void adopt(int fd) {
    if (link_) return link_->adopt(fd, static_cast<size_t>(options_.config.jute.max_buffer));
    ::close(fd);
  }

  net::Reactor& reactor() { return reactor_; }
  uint16_t port() const { return port_; }
  uint16_t metrics_port() const { return monitoring_.metrics_port(); }
  zk::ServerInfo info_of(zk::InfoNeeds needs, std::string_view word) {
    return pipeline_->info(environment_of(word), needs, reactor_.now());
  }

  // ---- ZkConnectionHandler ----
  void on_accept(ConnId conn, const std::string& ip, uint16_t port) override {
    step([&](Now now, zk::Effects& out) { pipeline_->on_open(conn, ip, port, now, out); });
  }
  void on_secured(ConnId conn, const std::string& subject) override { pipeline_->on_secured(conn, subject); }
  void on_four_letter(ConnId conn, const std::string& word, const std::string& args) override {
    if (!monitoring_.take_arguments(word, args)) return drop(conn);
    step([&](Now now, zk::Effects& out) { pipeline_->on_four_letter(conn, word, environment_of(word), now, out); });
  }
  void on_frame(ConnId conn, Slice frame) override {
    step([&](Now now, zk::Effects& out) { pipeline_->on_frame(conn, std::move(frame), now, out); });
  }
  void on_closed(ConnId conn, Error) override {
    step([&](Now now, zk::Effects& out) { pipeline_->on_closed(conn, now, out); });
  }

 private:
  Monitoring::Source source() {
    monitoring_.environment().initial_config = options_.config.source_text;
    return {[this](zk::InfoNeeds needs, std::string_view word) { return info_of(needs, word); },
            [this](zk::AdminAction action) {
              if (action == zk::AdminAction::kResetServer) pipeline_->reset_server_stats();
              if (action == zk::AdminAction::kResetConnections) pipeline_->reset_connection_stats();
            }};
  }

  BackupCommands::Server backup_server() {
    return {*data_dir_, *snapshots_, [this] { return failed_ ? nullptr : &pipeline_->database(); },
            [] { return std::string(); },
            [this](StagedRestore& staged, const RestoreDone& done) { done(install(staged)); }};
  }

  void create_pipeline(std::unique_ptr<zk::Database> database) {
    pipeline_ = std::make_unique<zk::Pipeline>(options_.config, options_.server_id, std::move(database), broadcast_,
                                               reactor_.now(), &monitoring_.metrics());
    pipeline_->set_entropy(random_bytes);
    pipeline_->set_gssapi(client_gssapi_);
  }

  // Transactions that are still on their way to the log are superseded, and their clients get no response.
  std::expected<Zxid, std::string> install(StagedRestore& staged) {
    Zxid zxid = std::max(pipeline_->last_proposed() + 1, staged.database->last_zxid());
    if (zab::counter_of(zxid) == 0) ++zxid;  // recovery assumes that the log can replace a snapshot with such a name
    if (const Status published = staged.file->publish(zxid); !published) {
      const std::string why = fmt::format("cannot write {}: {}", staged.file->path(), error_text(published.error()));
      if (published.error().code != Errc::kNotFound) fatal(why);
      return std::unexpected(why);
    }
    step([this](Now, zk::Effects& out) { pipeline_->close_all(out); });
    snapshots_->cancel();
    commit_->roll();
    staged.database->tree.set_last_zxid(zxid);
    create_pipeline(std::exchange(staged.database, pipeline_->take_database()));
    step([this](Now now, zk::Effects& out) { pipeline_->start(now, out); });
    return zxid;
  }

  void drop(ConnId conn) {
    step([&](Now now, zk::Effects& out) { pipeline_->on_closed(conn, now, out); });
    link_->close(conn);
  }

  static StartFailure as_start_failure(const storage::zk::DataDirFailure& failure) {
    return {failure.message, failure.directory ? kExitDataDir : 1};
  }

  const zk::ServerEnvironment& environment_of(std::string_view word) {
    return monitoring_.refresh(word, *data_dir_, *commit_, *link_, port_);
  }

  template <class F>
  void step(F&& input) {
    if (stopped_ || failed_) return;
    // Each step has its own effect list, so that a nested step would not see the effects of the outer one.
    zk::Effects effects = std::exchange(effects_, {});
    input(reactor_.now(), effects);
    run(effects);
    effects_ = std::move(effects);
    rearm();
  }

  void run(zk::Effects& effects) {
    for (auto& effect : effects) {
      std::visit([this](auto& e) { execute_effect(e); }, effect);
    }
    effects.clear();
    for (auto& [conn, out] : outgoing_) link_->send(conn, std::move(out));
    outgoing_.clear();
  }

  // Responses are batched per connection, so that a group commit needs only one system call for each.
  void execute_effect(zk::Send& e) { outgoing_[e.conn].append(std::move(e.bytes)); }
  void execute_effect(zk::Close& e) {
    if (const auto it = outgoing_.find(e.conn); it != outgoing_.end()) {
      link_->send(e.conn, std::move(it->second));
      outgoing_.erase(it);
    }
    link_->close_after_send(e.conn);
  }
  void execute_effect(zk::Pause& e) { link_->pause(e.conn); }
  void execute_effect(zk::Resume& e) { link_->resume(e.conn); }
  void execute_effect(zk::Append& e) {
    snapshots_->logged(1, std::ssize(e.payload.bytes()));
    if (snapshots_->due()) {
      commit_->roll();
      snapshots_->begin(pipeline_->database());
    }
    commit_->append({e.zxid, std::move(e.payload)});
  }

  // Sets the timer for the pipeline's deadline. An earlier timer is kept, because a spurious wake-up is cheaper than
  // canceling the timer each time.
  void rearm() {
    const TimePoint due = pipeline_->deadline();
    if (tick_timer_ != 0 && tick_at_ <= due) return;
    reactor_.cancel(tick_timer_);
    tick_timer_ = 0;
    if (due == TimePoint::max()) return;
    tick_at_ = due;
    tick_timer_ = reactor_.at(due, [this] {
      tick_timer_ = 0;
      step([this](Now now, zk::Effects& out) { pipeline_->on_tick(now, out); });
    });
  }

  void fatal(const std::string& why) {
    if (failed_) return;
    failed_ = true;
    logger_.error("Severe unrecoverable error, exiting: {}", why);
    if (options_.on_fatal) options_.on_fatal({why});
  }

  storage::FileSystem& fs_;
  net::Reactor& reactor_;
  ZooKeeperOptions options_;
  Monitoring monitoring_;
  Rng rng_;
  zk::LogBroadcast broadcast_;
  std::unique_ptr<storage::zk::DataDir> data_dir_;
  zk::Pipeline::GssapiFactory client_gssapi_;
  std::unique_ptr<zk::Pipeline> pipeline_;
  std::unique_ptr<GroupCommit> commit_;
  std::unique_ptr<Snapshots> snapshots_;
  std::unique_ptr<net::ZkServerConnections> link_;
  zk::Effects effects_;
  boost::unordered_flat_map<ConnId, Chain> outgoing_;
  TimerId tick_timer_ = 0;
  TimePoint tick_at_;
  uint16_t port_ = 0;
  bool stopped_ = false;
  bool failed_ = false;
  log::Logger logger_{"ZooKeeperServer"};
};

ZooKeeperServer::ZooKeeperServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

std::expected<std::unique_ptr<ZooKeeperServer>, StartFailure> ZooKeeperServer::start(storage::FileSystem& fs,
                                                                                     net::Reactor& reactor,
                                                                                     ZooKeeperOptions options) {
  std::unique_ptr<ZooKeeperServer> server(new ZooKeeperServer(std::make_unique<Impl>(fs, reactor, std::move(options))));
  std::expected<void, StartFailure> opened;
  reactor.run_sync([&] {
    opened = server->impl_->open();
    if (!opened) server->impl_->shut_down();
  });
  if (!opened) return std::unexpected(opened.error());
  return server;
}

ZooKeeperServer::~ZooKeeperServer() { stop(); }

void ZooKeeperServer::stop() {
  impl_->reactor().run_sync([this] { impl_->shut_down(); });
}

Result<int> ZooKeeperServer::connect_locally() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return fail(Errc::kIo, "socketpair", errno);
  }
  impl_->reactor().run_sync([&] { impl_->adopt(ends[0]); });
  return ends[1];
}

uint16_t ZooKeeperServer::port() const { return impl_->port(); }
uint16_t ZooKeeperServer::metrics_port() const { return impl_->metrics_port(); }
zk::ServerInfo ZooKeeperServer::info(zk::InfoNeeds needs, std::string_view word) { return impl_->info_of(needs, word); }

}  // namespace kz::server
