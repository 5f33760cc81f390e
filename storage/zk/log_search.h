// Finds a learner's last zxid in the transaction logs on disk. These functions only read files, so any thread may call
// them, even while the log is being written.
// Source: ZKDatabase.getProposalsFromTxnLog, LearnerHandler.queueCommittedProposals @ 3.8.0.
#pragma once
#include <optional>
#include <string>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "storage/fs.h"

namespace kz::storage::zk {

// Returns the last logged zxid at or before `zxid`, or nullopt if there is none. Errors: kChecksum, kIo.
Result<std::optional<Zxid>> last_logged(FileSystem& fs, const std::string& dir, Zxid zxid);

struct LogSearch {
  Zxid peer_last = 0;     // the learner's last zxid
  Zxid until = 0;         // the search ends at this zxid, which must be durable
  Zxid base = 0;          // the log is known to have no gap after this zxid
  int64_t bytes_max = 0;  // the maximum size of the DIFF
};
// Returns the last logged zxid at or before `peer_last`. Returns nullopt if the transactions from there to `until` have
// a gap or exceed `bytes_max`. A gap exists wherever this server was synchronized with SNAP.
Result<std::optional<Zxid>> find_in_log(FileSystem& fs, const std::string& dir, const LogSearch& search);

}  // namespace kz::storage::zk
