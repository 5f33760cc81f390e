// FinalRequestProcessor applies committed transactions, fires their watches, executes reads and builds the responses.
// Its caller decides the order. Source: FinalRequestProcessor @ 3.8.0. Owned by the pipeline; not thread-safe.
#pragma once
#include "core/zk/pipeline/server_cnxns.h"
#include "core/zk/pipeline/session.h"
#include "core/zk/tree/database.h"

namespace kz::zk {

class FinalRequestProcessor {
 public:
  FinalRequestProcessor(const ZooConfig& config, Database& database, SessionTracker& sessions,
                        const Authenticator& auth, ServerCnxns& cnxns, Metrics& metrics)
      : config_(config), database_(database), sessions_(sessions), auth_(auth), cnxns_(cnxns), metrics_(metrics) {}

  // Applies a transaction to the database and sends its watch events.
  TxnResult apply(const Txn& txn, Effects& out);
  void reply_to_write(ServerCnxn& c, const QueuedRequest& entry, const Txn& txn, const TxnResult& result, Now now,
                      Effects& out);
  // Executes a request that needs no transaction. May close any connection, including `c`.
  void reply_to_read(ServerCnxn& c, const QueuedRequest& entry, Now now, Effects& out);
  void reply_without_body(ServerCnxn& c, const RequestHeader& header, KeeperCode err, TimePoint received, Now now,
                          Effects& out);
  // Estimates the response to a request that has to wait, and pauses the connection when the total is too large. A
  // queued read cannot be delayed for a slow client, because it must run before the connection's next write is applied.
  void expect_response(ServerCnxn& c, OpCode op, Reader& r, Effects& out);
  // Recent zxids with their tree digests, for the `hash` command.
  const std::deque<std::pair<Zxid, uint64_t>>& digest_log() const { return digest_log_; }

 private:
  // Sends a response whose body is in scratch_.
  void reply(ServerCnxn& c, const RequestHeader& header, KeeperCode err, TimePoint received, Now now, Effects& out,
             Percentile latency = Percentile::kReadLatency);
  KeeperCode read(ServerCnxn& c, OpCode op, Reader& r, Effects& out);  // writes the response body to scratch_
  KeeperCode read_node(ServerCnxn& c, OpCode op, const PathRequest& request, Buffer& body);
  void count_read(std::string_view path, size_t bytes);
  void count_write(int32_t type, const TxnBody& body);
  KeeperCode read_acl(const ServerCnxn& c, const std::string& path);
  KeeperCode read_many(ServerCnxn& c, Reader& r);
  KeeperCode read_ephemerals(const ServerCnxn& c, Reader& r);
  KeeperCode who_am_i(const ServerCnxn& c);
  void set_watches(ServerCnxn& c, const SetWatches2& request, Effects& out);
  size_t estimate_response_bytes(ServerCnxn& c, OpCode op, Reader& r, Effects& out);
  size_t estimate_node_bytes(const ServerCnxn& c, OpCode op, std::string_view path) const;
  bool drop_if_responses_too_large(ServerCnxn& c, Effects& out);

  const ZooConfig& config_;
  Database& database_;
  SessionTracker& sessions_;
  const Authenticator& auth_;
  ServerCnxns& cnxns_;
  Metrics& metrics_;
  std::deque<std::pair<Zxid, uint64_t>> digest_log_;
  Buffer scratch_;
  log::Logger log_{kServerLogger};
};

}  // namespace kz::zk
