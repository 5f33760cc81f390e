#include "cmd/server/zookeeper/zookeeper.h"

#include <sys/socket.h>
#include <array>
#include <cerrno>

#include "cmd/server/zookeeper/client_service.h"
#include "cmd/server/zookeeper/quorum_zookeeper.h"
#include "core/base/error_text.h"
#include "core/text/copy_mistakes.h"
#include "core/text/escape.h"
#include "core/text/number.h"

namespace kz::server {
namespace {

class StandaloneServer final : public ZooKeeperServer::Impl {
 public:
  StandaloneServer(storage::FileSystem& fs, net::Reactor& reactor, ZooKeeperOptions options)
      : context_(fs, reactor, std::move(options), "ZooKeeperServer") {}

  std::expected<void, StartFailure> open() override {
    KZ_RETURN_IF_ERROR(clients_.load_kerberos());
    KZ_RETURN_IF_ERROR(db_.lock());
    KZ_RETURN_IF_ERROR(clients_.open(backup_server()));
    KZ_TRY(const auto recovery, db_.recover());
    if (recovery.loss) return std::unexpected(*recovery.loss);
    context_.logger.info("Snapshot loaded, {} transactions replayed, last zxid 0x{:x}, {} znodes", recovery.txns,
                         recovery.last_zxid, db_.state().tree.node_count());
    if (context_.options.expire_old_sessions) {
      for (auto& [session, timeout_ms] : db_.state().sessions) timeout_ms = 0;
    }
    db_.open_log(recovery, [this](Zxid zxid) { clients_.step(&zk::Pipeline::on_durable, zxid); });
    clients_.start_serving(broadcast_, {});
    if (context_.options.expire_old_sessions) {
      clients_.step([this](zk::Pipeline& pipeline, Now now, zk::Effects& out) {
        now.mono = now.mono + ms(context_.config.tick_time_ms);  // timeouts are rounded up to the next tick
        pipeline.on_tick(now, out);
      });
    }
    context_.monitoring.environment().initial_config = context_.config.source_text;
    context_.options.dry_run ? shut_down() : db_.snapshots().start_purging();
    return {};
  }

  void shut_down() override {
    if (!context_.stop()) return;
    const bool served = db_.served();
    clients_.close();
    db_.close();
    if (served) context_.logger.info("shutdown of server complete");
  }

  ServerContext& context() override { return context_; }
  ClientService& clients() override { return clients_; }

 private:
  BackupCommands::Server backup_server() {
    return {db_.data_dir(), db_.snapshots(), [this] { return context_.running() ? &db_.state() : nullptr; },
            [] { return Fallible<void>(); },
            [this](StagedRestore& staged, const RestoreDone& done) { done(install(staged)); }};
  }

  // Transactions that are still on their way to the log are superseded, and their clients get no response.
  Fallible<Zxid> install(StagedRestore& staged) {
    Zxid zxid = std::max(clients_.pipeline()->last_proposed() + 1, staged.database->last_zxid());
    if (zab::counter_of(zxid) == 0) ++zxid;  // recovery assumes that the log can replace a snapshot with such a name
    if (const Status published = staged.file->publish(zxid); !published) {
      const std::string why = fmt::format("cannot write {}: {}", staged.file->path(), error_text(published.error()));
      if (published.error().code != Errc::kNotFound) context_.fatal(why);
      return failure(why);
    }
    clients_.stop_serving();
    db_.restore(staged, zxid);
    clients_.start_serving(broadcast_, {});
    return zxid;
  }

  ServerContext context_;
  ZkDatabase db_{context_};
  zk::LogBroadcast broadcast_;
  ClientService clients_{context_, db_};
};

}  // namespace

Fallible<ServerId> read_myid(storage::FileSystem& fs, const std::string& data_dir) {
  const std::string path = data_dir + "/myid";
  const auto text = fs.read_file(path);
  if (!text && text.error().code != Errc::kNotFound) {
    return failure(fmt::format("{} cannot be read", path), text.error());
  }
  if (!text) {
    return failure(fmt::format(
        "{} file is missing: it must contain the N of this server's server.N line, e.g. `echo 1 > {}` for server.1",
        path, shell_quote_for_display(path)));
  }
  const size_t begin = text->find_first_not_of(" \t\r\n");
  const size_t end = text->find_first_of("\r\n", begin == std::string::npos ? 0 : begin);
  std::string word = begin == std::string::npos ? "" : text->substr(begin, end - begin);
  while (!word.empty() && (word.back() == ' ' || word.back() == '\t')) word.pop_back();
  if (const auto id = parse_integer<ServerId>(word)) return *id;
  const std::string advice = lookalike_advice(word);
  return failure(fmt::format(
      "{}: serverid {} is not a number: the file must contain only the N of this server's server.N line, such as 1{}",
      path, word, advice.empty() ? "" : "; " + advice));
}

ZooKeeperServer::ZooKeeperServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

std::expected<std::unique_ptr<ZooKeeperServer>, StartFailure> ZooKeeperServer::start(storage::FileSystem& fs,
                                                                                     net::Reactor& reactor,
                                                                                     ZooKeeperOptions options) {
  std::unique_ptr<Impl> impl;
  if (options.config.wants_quorum()) {
    impl = std::make_unique<QuorumZooKeeperServer>(fs, reactor, std::move(options));
  } else {
    impl = std::make_unique<StandaloneServer>(fs, reactor, std::move(options));
  }
  std::unique_ptr<ZooKeeperServer> server(new ZooKeeperServer(std::move(impl)));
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
  impl_->context().reactor.run_sync([this] { impl_->shut_down(); });
}

Result<int> ZooKeeperServer::connect_locally() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return fail(Errc::kIo, "socketpair", errno);
  }
  impl_->context().reactor.run_sync([&] { impl_->clients().adopt(ends[0]); });
  return ends[1];
}

uint16_t ZooKeeperServer::port() const { return impl_->clients().port(); }
uint16_t ZooKeeperServer::metrics_port() const { return impl_->context().monitoring.metrics_port(); }
zk::ServerInfo ZooKeeperServer::info(zk::InfoNeeds needs, std::string_view word) {
  return impl_->clients().info(needs, word);
}

}  // namespace kz::server
