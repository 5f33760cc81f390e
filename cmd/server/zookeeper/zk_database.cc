#include "cmd/server/zookeeper/zk_database.h"

#include "cmd/server/zookeeper/zookeeper_options.h"

namespace kz::server {

std::expected<void, StartFailure> ZkDatabase::lock() {
  if (data_dir_) return {};
  auto dir = storage::zk::DataDir::open(context_.fs, data_dir_options(context_.config));
  if (!dir) return std::unexpected(StartFailure{dir.error().message, dir.error().directory ? kExitDataDir : 1});
  data_dir_ = std::move(*dir);
  snapshots_ = std::make_unique<Snapshots>(context_.reactor, *data_dir_, context_.config, context_.rng,
                                           context_.monitoring.metrics());
  return {};
}

std::expected<ZkDatabase::Recovery, StartFailure> ZkDatabase::recover() {
  KZ_RETURN_IF_ERROR(lock());
  state_ = std::make_unique<zk::Database>(tree_options(context_.config));
  const auto recovery = data_dir_->recover(*state_);
  if (!recovery) {
    return std::unexpected(StartFailure{recovery.error().message, recovery.error().directory ? kExitDataDir : 1});
  }
  context_.monitoring.recovered(*recovery, *state_);
  return *recovery;
}

void ZkDatabase::open_log(const Recovery& recovery, std::function<void(Zxid)> on_durable) {
  snapshots_->recovered(recovery, *state_);
  commit_ =
      std::make_unique<GroupCommit>(context_.reactor, *data_dir_, context_.config, context_.monitoring.metrics(),
                                    std::move(on_durable), [this](const std::string& why) { context_.fatal(why); });
}

void ZkDatabase::close() {
  if (snapshots_) snapshots_->stop();
  if (commit_) commit_->stop();
}

void ZkDatabase::append(Zxid zxid, Slice payload) {
  snapshots_->logged(1, std::ssize(payload.bytes()));
  if (served_ && snapshots_->due()) {
    commit_->roll();
    snapshots_->begin(*state_);
  }
  commit_->append({zxid, std::move(payload)});
}

std::unique_ptr<zk::Database> ZkDatabase::replace(std::unique_ptr<zk::Database> next) {
  KZ_ASSERT(!served_);
  snapshots_->cancel();
  return std::exchange(state_, std::move(next));
}

void ZkDatabase::restore(StagedRestore& staged, Zxid zxid) {
  staged.database = replace(std::move(staged.database));
  state_->tree.set_last_zxid(zxid);
  commit_->roll();
}

}  // namespace kz::server
