#include "cmd/server/zookeeper/backup_commands.h"

#include <fmt/format.h>

#include "cmd/server/zookeeper/zookeeper_options.h"
#include "core/base/error_text.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "core/zk/protocol/path.h"
#include "storage/zk/file_names.h"

namespace kz::server {
namespace {

constexpr size_t kDownloadPieceBytes = 256 << 10;
constexpr int64_t kUploadBytesDefault = int64_t{1} << 30;  // if the available memory is unknown
constexpr const char* kNotServingText = "This ZooKeeper instance is not currently serving requests";

storage::zk::SnapshotUpload::Limits upload_limits_of(const zk::ZooConfig& config) {
  // A quarter of the available memory. A node's path and its data each fit into one request.
  return {config.outstanding_bytes_max > 0 ? 2 * config.outstanding_bytes_max : kUploadBytesDefault,
          2 * config.jute.item_max()};
}

// Returns 0 if the request does not announce a length. The HTTP parser has validated the header.
uint64_t announced_body_bytes(const net::HttpMessage& request) {
  return leading_integer<uint64_t>(request.header("content-length")).value_or(0);
}

std::string upload_limit_text(std::string_view what, int64_t limit) {
  return fmt::format("{} exceeds the limit of {} bytes", what, limit);
}

}  // namespace

zk::HttpCredentials credentials_of(const net::HttpMessage& request) {
  return {request.header("authorization"), request.peer_subject};
}

struct BackupCommands::Call {
  zk::AdminAction action = zk::AdminAction::kNone;
  std::shared_ptr<net::HttpExchange> exchange;
  net::HttpHeaders headers;
  TimePoint started;
  // Snapshot.
  std::shared_ptr<storage::File> file;
  int64_t position = 0;
  bool reading = false;
  // Restore, while the body arrives.
  std::unique_ptr<storage::zk::SnapshotUpload> upload;

  bool restores() const { return action == zk::AdminAction::kRestore; }
  const char* name() const { return restores() ? "restore" : "snapshot"; }
  void respond(int status, std::string_view error, std::optional<Zxid> last_zxid = {}) const {
    net::HttpHeaders all = headers;
    all.emplace_back("Content-Type", "application/json");
    exchange->respond(status, all, zk::admin_backup_response(action, error, last_zxid));
  }
};

BackupCommands::BackupCommands(net::Reactor& reactor, const zk::ZooConfig& config, zk::Metrics& metrics, Server server)
    : reactor_(reactor),
      config_(config),
      metrics_(metrics),
      server_(std::move(server)),
      auth_(config),
      upload_limits_(upload_limits_of(config)) {}

BackupCommands::~BackupCommands() { lifetime_.end(); }

template <class Job, class Done>
void BackupCommands::on_worker(Job job, Done done) {
  if (!worker_) worker_ = std::make_unique<storage::DiskPool>("kz-zk-backup", 1);
  const bool taken = worker_->run(std::move(job), reactor_, lifetime_.guard(std::move(done)));
  KZ_ASSERT(taken);  // each command has one job at a time
}

BackupCommands::Usage& BackupCommands::usage_of(const Call& call) {
  return call.restores() ? restore_usage_ : snapshot_usage_;
}

std::optional<BackupCommands::Rejection> BackupCommands::admit(const Call& call) {
  if (!server_.database()) return Rejection{503, kNotServingText};

  const net::HttpMessage& request = call.exchange->request;
  const zk::HttpCredentials client = credentials_of(request);
  if (client.authorization.empty()) return Rejection{401, "Auth info is missing for the command"};
  const zk::KeeperCode code = auth_.authorize_admin(client);
  if (code == zk::KeeperCode::kAuthFailed) return Rejection{401, "Not authenticated"};
  if (code != zk::KeeperCode::kOk) {
    return Rejection{403,
                     "Not authorized: the command is for superusers (DigestAuthenticationProvider.superDigest or "
                     "X509AuthenticationProvider.superUser)"};
  }

  if (!(call.restores() ? config_.admin_restore_enabled : config_.admin_snapshot_enabled)) {
    return Rejection{503, fmt::format("The command is disabled (admin.{}.enabled)", call.name())};
  }
  if (!config_.serialize_last_zxid)
    return Rejection{500, "The command requires serializeLastProcessedZxid.enabled=true"};
  if (call.restores()) {
    if (const auto valid = server_.check_restorable(); !valid) return Rejection{409, valid.error().text()};
    if (announced_body_bytes(request) > static_cast<uint64_t>(upload_limits_.bytes_max)) {
      return Rejection{413, upload_limit_text("The snapshot", upload_limits_.bytes_max)};
    }
  }

  const Usage& usage = usage_of(call);
  const bool too_soon =
      usage.last_started && call.started - *usage.last_started < ms(config_.admin_rate_limit_interval_ms);
  if (!usage.in_progress && !too_soon) return std::nullopt;
  metrics_.add(call.restores() ? zk::Counter::kRestoreRateLimitedCount : zk::Counter::kSnapshotRateLimitedCount);
  if (usage.in_progress) return Rejection{429, "The previous command is still in progress"};
  return Rejection{429, fmt::format("The command is limited to once in {} ms (admin.rateLimiterIntervalInMS)",
                                    config_.admin_rate_limit_interval_ms)};
}

void BackupCommands::reject(const Call& call, const Rejection& rejection) {
  logger_.warn("The {} command of /{} failed: {}", call.name(), call.exchange->request.peer_ip, rejection.why);
  call.respond(rejection.status, rejection.why);
}

void BackupCommands::abandon(const Call& call, const Rejection& rejection) {
  metrics_.add(call.restores() ? zk::Counter::kRestoreErrorCount : zk::Counter::kSnapshotErrorCount);
  reject(call, rejection);
  usage_of(call).in_progress.reset();
}

void BackupCommands::run(zk::AdminAction action, const net::HttpRequest& request,
                         std::shared_ptr<net::HttpExchange> exchange, net::HttpHeaders headers) {
  const auto call = std::make_shared<Call>();
  call->action = action;
  call->exchange = std::move(exchange);
  call->headers = std::move(headers);
  call->started = reactor_.now().mono;
  const char* method = call->restores() ? "POST" : "GET";
  if (call->exchange->request.method != method) {
    call->headers.emplace_back("Allow", method);
    return call->exchange->respond_with_error_page(405, call->headers);
  }
  if (const auto rejection = admit(*call)) return reject(*call, *rejection);
  logger_.info("Running the {} command of /{}", call->name(), call->exchange->request.peer_ip);
  usage_of(*call) = {call->started, call};
  if (call->restores()) return restore(call);
  const auto streaming = request.parameters.find("streaming");
  snapshot(call, streaming == request.parameters.end() || equals_ignore_case(streaming->second, "true"));
}

// ---- snapshot ----

void BackupCommands::snapshot(const CallPtr& call, bool streaming) {
  server_.snapshots.take(*server_.database(), lifetime_.guard([this, call, streaming](const Result<std::string>& path) {
    if (!path) return abandon(*call, {500, "Cannot write the snapshot: " + error_text(path.error())});
    begin_download(call, *path, streaming);
  }));
}

void BackupCommands::begin_download(const CallPtr& call, const std::string& path, bool streaming) {
  using Opened = std::pair<std::shared_ptr<storage::File>, int64_t>;
  const auto open = [&fs = server_.data_dir.fs(), path]() -> Result<Opened> {
    KZ_TRY(auto file, fs.open(path, storage::OpenMode::kRead));
    KZ_TRY(const int64_t size, file->size());
    return Opened{std::move(file), size};
  };
  const auto zxid = storage::zk::zxid_of_name(path.substr(path.rfind('/') + 1), storage::zk::kSnapshotPrefix);
  on_worker(open, [this, call, zxid, streaming](Result<Opened> opened) {
    if (!opened) return abandon(*call, {500, "Cannot read the snapshot: " + error_text(opened.error())});
    call->headers.emplace_back("last_zxid", "0x" + storage::zk::hex(*zxid));
    call->headers.emplace_back("snapshot_size", std::to_string(opened->second));
    if (!streaming || !call->exchange->open()) {
      snapshot_usage_.in_progress.reset();
      return call->respond(200, "");
    }
    call->file = std::move(opened->first);
    call->headers.emplace_back("Content-Type", "application/octet-stream");
    call->exchange->on_closed = [this] { snapshot_usage_.in_progress.reset(); };
    call->exchange->on_drained = [this, weak = std::weak_ptr(call)] {
      if (const auto same = weak.lock()) send_next_piece(same);
    };
    call->exchange->begin(200, call->headers);
  });
}

// Called whenever the client has received everything so far, so a download holds one piece in memory.
void BackupCommands::send_next_piece(const CallPtr& call) {
  if (std::exchange(call->reading, true)) return;
  const auto read = [file = call->file, position = call->position]() -> Result<std::string> {
    std::string piece(kDownloadPieceBytes, '\0');
    KZ_TRY(const size_t bytes, file->pread(std::as_writable_bytes(std::span(piece)), position));
    piece.resize(bytes);
    return piece;
  };
  on_worker(read, [this, call](const Result<std::string>& piece) {
    if (!call->exchange->open()) return;
    if (!piece) {
      call->exchange->abort();
      return abandon(*call, {500, "Cannot read the snapshot: " + error_text(piece.error())});
    }
    if (piece->empty()) {
      snapshot_usage_.in_progress.reset();
      return call->exchange->end();
    }
    call->position += std::ssize(*piece);
    call->reading = false;
    call->exchange->write(*piece);
  });
}

// ---- restore ----

void BackupCommands::restore(const CallPtr& call) {
  call->upload = std::make_unique<storage::zk::SnapshotUpload>(upload_limits_);
  call->exchange->on_closed = [this, weak = std::weak_ptr(call)] {
    const auto same = weak.lock();
    if (same && same->upload) abandon(*same, {400, "The connection was closed before the snapshot was complete"});
  };
  call->exchange->read_body([this, weak = std::weak_ptr(call)](std::string_view piece, bool last) {
    const auto same = weak.lock();
    if (!same) return;
    if (!same->upload->append(piece))
      return abandon(*same, {413, upload_limit_text("The snapshot", upload_limits_.bytes_max)});
    if (last) stage(same);
  });
}

void BackupCommands::stage(const CallPtr& call) {
  const zk::Database* current = server_.database();
  if (!current) return abandon(*call, {503, kNotServingText});

  // The membership in the snapshot may be that of another ensemble, so this server's is kept.
  const zk::Node* members = current->tree.find(zk::kConfigNode);
  auto job = [upload = std::move(call->upload), options = tree_options(config_), &dir = server_.data_dir,
              members_text = std::string(members ? as_text(members->data()) : ""),
              members_stat = members ? current->tree.persisted_of(*members)
                                     : zk::StatPersisted{}]() -> std::expected<StagedRestore, Rejection> {
    auto loaded = upload->load(options);
    if (!loaded && loaded.error().code == Errc::kTooLarge) {
      return std::unexpected(Rejection{413, upload_limit_text(loaded.error().what, loaded.error().detail)});
    }
    if (!loaded) {
      return std::unexpected(Rejection{
          400, fmt::format("The snapshot is invalid: {} ({})", loaded.error().what, error_text(loaded.error()))});
    }

    zk::Database& database = **loaded;
    if (as_text(database.tree.find(zk::kConfigNode)->data()) != members_text) {
      database.tree.set_config(members_text, members_stat.mzxid, members_stat.mtime);
    }

    auto file = storage::zk::SnapshotFile::stage(dir.fs(), dir.snapshot_dir(), database.tree, database.sessions,
                                                 dir.options().compression);
    if (!file) return std::unexpected(Rejection{500, "Cannot write the snapshot: " + error_text(file.error())});
    return StagedRestore{std::move(*loaded), std::move(*file)};
  };

  on_worker(std::move(job), [this, call](std::expected<StagedRestore, Rejection> staged) {
    if (!staged) return abandon(*call, staged.error());
    install(call, *staged);
    // Freeing a large tree takes long.
    static_cast<void>(worker_->submit([unused = std::move(*staged)] {}));
  });
}

void BackupCommands::install(const CallPtr& call, StagedRestore& staged) {
  if (!call->exchange->open()) return abandon(*call, {400, "The connection was closed; the data was not changed"});
  if (!server_.database()) return abandon(*call, {503, kNotServingText});
  if (const auto valid = server_.check_restorable(); !valid) return abandon(*call, {409, valid.error().text()});
  const size_t nodes = staged.database->tree.node_count();
  server_.install(staged, lifetime_.guard([this, call, nodes](const Fallible<Zxid>& zxid) {
    if (!zxid) return abandon(*call, {500, zxid.error().text()});
    const int64_t took_ms = (reactor_.now().mono - call->started).count() / 1'000'000;
    metrics_.add(zk::Basic::kRestoreTime, took_ms);
    logger_.info("Restore taken in {} ms: {} znodes, last zxid 0x{:x}", took_ms, nodes, *zxid);
    restore_usage_.in_progress.reset();
    call->respond(200, "", *zxid);
  }));
}

}  // namespace kz::server
