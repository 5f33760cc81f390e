// Reading transaction logs.
//   file  := FileHeader entry* padding        FileHeader := int "ZKLG", int version 2, long dbid
//   entry := long adler32(payload), int length, payload, 'B'
// A file ends at a zero length (preallocation) or inside an entry that an interrupted write left; reading then goes on
// with the next file. What an interrupted write leaves: for each sector what it should hold, or what it held before,
// which is zeros behind the last entry. Anything else that cannot be read is damage: a wrong checksum, a wrong end mark
// behind a right checksum, an entry that cannot be read although transactions follow it. Source:
// FileTxnLog.FileTxnIterator @ 3.8.0, which refuses empty, short-headed and sector-torn last files (we do not), and
// takes a damaged length or end mark for the end of the file, whatever follows (we do not).
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/bytes/slab.h"
#include "storage/fs.h"
#include "storage/zk/file_names.h"

namespace kz::storage::zk {

inline constexpr int64_t kLogHeaderSize = 16;
inline constexpr int64_t kEntryOverhead = 13;                   // checksum, length, 'B'
inline constexpr const char* kWrongEndMark = "wrong end mark";  // what of a kChecksum: the transaction itself is whole

struct LogEntry {
  enum class Kind : uint8_t {  // damaged ones last
    kTxn,
    kEnd,          // end of file or a zero length
    kTorn,         // incomplete
    kSectorsLost,  // complete and wrong, and whole sectors of it are zeros
    kBadChecksum,  // complete and wrong
    kBadMark,      // complete and right, but for its end mark
  };
  Kind kind = Kind::kEnd;
  int64_t position = 0;   // of the entry
  uint64_t checksum = 0;  // as stored
  Slice payload;          // kTxn, kSectorsLost, kBadChecksum, kBadMark
  Zxid zxid() const;      // from the payload; kTxn only
  bool damaged() const { return kind >= Kind::kSectorsLost; }
};

// One file. Not thread-safe.
class LogFileReader {
 public:
  enum class Header : uint8_t { kValid, kUnwritten /* nothing, a part of it, or zeros */ };
  // kCorrupt: not a transaction log. kUnsupportedVersion: another format version.
  static Result<LogFileReader> open(FileSystem& fs, const std::string& path);

  Header header() const { return header_; }
  int64_t dbid() const { return dbid_; }
  const std::string& path() const { return path_; }
  // The next entry; after kEnd or kTorn the same again. Entries with a wrong checksum or end mark may be read past.
  Result<LogEntry> next();
  int64_t position() const { return position_; }      // of the next entry
  bool at_end() const { return position_ == size_; }  // not even preallocated space follows
  // What lies behind the end that next() found. Not for a file that is being written.
  enum class Behind : uint8_t {
    kNothing,      // no whole transaction
    kInterrupted,  // transactions behind lost sectors: parts of a write that was not acknowledged
    kTxns,         // transactions behind an entry that is damaged
  };
  Result<Behind> behind();
  // It ends with a whole transaction and no preallocated space: it was cut to that behind its last sync, so no write of
  // it was interrupted. Not for an empty file.
  Result<bool> closed();

 private:
  LogFileReader(std::unique_ptr<File> file, std::string path, int64_t size)
      : file_(std::move(file)), path_(std::move(path)), size_(size) {}
  Result<Slice> bytes(int64_t position, int64_t count);
  // Whether an end mark that is wrong was written so, rather than not at all: it or what follows is not zero.
  Result<bool> written_past(int64_t mark);

  std::unique_ptr<File> file_;
  std::string path_;
  int64_t size_;
  int64_t position_ = kLogHeaderSize;
  int64_t dbid_ = 0;
  Header header_ = Header::kUnwritten;
  Slice window_;
  int64_t window_at_ = 0;
};

// All files of a directory, from a transaction on. Not thread-safe.
class TxnLogReader {
 public:
  // Positions at the first transaction with zxid >= from.
  static Result<TxnLogReader> open(FileSystem& fs, const std::string& dir, Zxid from);

  struct Txn {
    Zxid zxid = 0;
    Slice payload;
    int64_t position = 0;
  };
  // nullopt at the end of the last file. kChecksum: what says what is wrong, detail is the position in path().
  Result<std::optional<Txn>> next();
  const std::string& path() const { return path_; }  // of the last entry read, or of the failure

  // What recovery has to mend before new files follow. Complete once next() gave nullopt.
  struct Tail {
    std::vector<std::string> unwritten;  // files without a header: they hold nothing and Java refuses them
    std::string torn;                    // the last file, if it ends in an interrupted write
    int64_t torn_at = 0;
    bool torn_txns = false;  // whole transactions lie behind torn_at, which were never acknowledged
  };
  const Tail& tail() const { return tail_; }
  int64_t bytes() const { return bytes_; }  // payload bytes given out

 private:
  TxnLogReader(FileSystem& fs, std::string dir, Zxid from) : fs_(&fs), dir_(std::move(dir)), from_(from) {}
  Status end_file(const LogEntry& entry);

  FileSystem* fs_;
  std::string dir_;
  Zxid from_;
  std::vector<std::string> files_;  // with a header, ascending
  size_t next_file_ = 0;
  std::optional<LogFileReader> current_;
  std::string path_;
  Tail tail_;
  int64_t bytes_ = 0;
};

}  // namespace kz::storage::zk
