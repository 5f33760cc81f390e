// ZkDatabase is a server's replicated state together with its transaction log and its snapshots.
// Source: ZKDatabase, SyncRequestProcessor @ 3.8.0. Owned by the server; all calls on its reactor.
#pragma once
#include "cmd/server/zookeeper/server_context.h"

namespace kz::server {

class ZkDatabase {
 public:
  using Recovery = storage::zk::DataDir::Recovery;
  explicit ZkDatabase(ServerContext& context) : context_(context) {}

  // Locks the data directory, unless it is locked already, and changes no data. data_dir() and snapshots() then exist.
  std::expected<void, StartFailure> lock();
  // Calls lock(), loads the state and repairs the files. Apache's server takes no lock, and only its ports show that it
  // is running. So a server must have bound its ports before it calls this.
  std::expected<Recovery, StartFailure> recover();
  // Call after recover() and before append(). `on_durable` gets the highest zxid of each synced batch.
  void open_log(const Recovery& recovery, std::function<void(Zxid)> on_durable);
  // Abandons an unfinished snapshot, writes the queued transactions and closes the log.
  void close();

  // Logs a transaction. Starts a snapshot if one is due and the state is being served.
  void append(Zxid zxid, Slice payload);
  // Abandons an unfinished snapshot and returns the previous state, which must not be served anymore.
  std::unique_ptr<zk::Database> replace(std::unique_ptr<zk::Database> next);
  // Swaps the state with that of `staged`, whose file has been published under `zxid`.
  void restore(StagedRestore& staged, Zxid zxid);

  // True while a pipeline refers to the state. Only the pipeline may change it then.
  bool served() const { return served_; }
  void set_served(bool value) { served_ = value; }
  zk::Database& state() const { return *state_; }
  storage::zk::DataDir& data_dir() { return *data_dir_; }
  GroupCommit& commit() { return *commit_; }
  Snapshots& snapshots() { return *snapshots_; }

 private:
  ServerContext& context_;
  std::unique_ptr<storage::zk::DataDir> data_dir_;
  std::unique_ptr<zk::Database> state_;
  std::unique_ptr<GroupCommit> commit_;
  std::unique_ptr<Snapshots> snapshots_;
  bool served_ = false;
};

}  // namespace kz::server
