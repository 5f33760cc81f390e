// kz zk-txn-log-toolkit (zkTxnLogToolkit.sh) prints a transaction log, repairs its checksums, or truncates it at a
// zxid.
// Source: TxnLogToolkit, LogChopper @ 3.8.0. Unlike Apache's tool, it can also truncate a log that is corrupt after
// that zxid.
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <sstream>

#include "cmd/cli/help.h"
#include "cmd/process/standard_streams.h"
#include "cmd/tool/run_command.h"
#include "cmd/zookeeper/common/zk_cli_args.h"
#include "cmd/zookeeper/offline/zk_tools.h"
#include "cmd/zookeeper/offline/zk_txn_text.h"
#include "core/base/error_text.h"
#include "core/bytes/checksum.h"
#include "core/bytes/writer.h"
#include "core/text/escape.h"
#include "core/text/number.h"
#include "storage/fs.h"
#include "storage/zk/txn_log_reader.h"

namespace kz::cmd {
namespace {

using storage::zk::LogEntry;
using storage::zk::LogFileReader;

constexpr int kUnexpected = 1;
constexpr int kInvalid = 2;

constexpr Option kTxnLogOptions[] = {
    {.name = "chop", .help = "Write a copy that is truncated after --zxid to FILE.chopped<zxid>.", .short_name = 'c'},
    {.name = "dump", .help = "Print every transaction (default).", .short_name = 'd'},
    {.name = "recover", .help = "Write a copy with corrected checksums to FILE.fixed.", .short_name = 'r'},
    {.name = "verbose", .help = "With --recover: print all transactions, not only the fixed ones.", .short_name = 'v'},
    {.name = "yes", .help = "With --recover: fix without asking.", .short_name = 'y'},
    {.name = "zxid",
     .kind = ArgKind::kString,
     .metavar = "zxid",
     .help = "The last zxid to keep, in decimal or as hexadecimal with the prefix 0x.",
     .short_name = 'z'},
};

// The text that Apache's tool prints after a usage error. It does not change when kz adds an option.
constexpr const char* kTxnLogUsage =
    "usage: TxnLogToolkit [-dhrvc] <txn_log_file_name> (-z <zxid>)\n"
    " -c,--chop         Chop mode. Chop txn file to a zxid.\n"
    " -d,--dump         Dump mode. Dump all entries of the log file with printing the content of a nodepath (default)\n"
    " -h,--help         Print help message\n"
    " -r,--recover      Recovery mode. Re-calculate CRC for broken entries.\n"
    " -v,--verbose      Be verbose in recovery mode: print all entries, not just fixed ones.\n"
    " -y,--yes          Non-interactive mode: repair all CRC errors without asking\n"
    " -z,--zxid <arg>   Used with chop. Zxid to which to chop.\n";

struct TxnLogRequest {
  bool recover = false, verbose = false, yes = false, chop = false;
  std::optional<int64_t> zxid;
  std::string file;
};

// Builds a copy of a log in memory. save() writes the file.
class LogCopy {
 public:
  explicit LogCopy(int64_t dbid) {
    out_.i32(zk::kTxnLogMagic);
    out_.i32(2);
    out_.i64(dbid);
  }
  void add(const Slice& payload, uint64_t checksum) {
    out_.u64(checksum);
    out_.i32(static_cast<int32_t>(payload.size()));
    out_.raw(payload);
    out_.u8('B');
  }
  // The copy has the same secrets as `original` and will take its place, so it gets the same owner and mode.
  Status save(const std::string& path, const std::string& original) {
    KZ_RETURN_IF_ERROR(storage::posix_fs().write_private(path, out_.text()));
    if (struct stat info{}; ::stat(original.c_str(), &info) == 0) {
      (void)!::chown(path.c_str(), info.st_uid, info.st_gid);  // only root can give a file away
      ::chmod(path.c_str(), info.st_mode & ACCESSPERMS);
    }
    return {};
  }

 private:
  Buffer out_;
};

std::string line_of(const LogEntry& entry) {
  const auto txn = zk::decode_txn(entry.payload);
  if (!txn) return fmt::format("(unreadable: {} bytes at {})\n", entry.payload.size(), entry.position);
  static const bool terminal = isatty(STDOUT_FILENO) == 1;
  return terminal ? escape_controls(txn_line(*txn)) : txn_line(*txn);
}

enum class FixAnswer : uint8_t { kYes, kNo, kAbort, kNone };

// Asks whether to fix an entry. Like Java's Scanner, it takes one word of the input for each answer.
FixAnswer confirm_fix() {
  static std::istringstream words;
  while (true) {
    fmt::print(stdout, "Would you like to fix it (Yes/No/Abort) ? ");
    std::fflush(stdout);
    std::string answer;
    while (!(words >> answer)) {
      const std::optional<std::string> line = read_answer();
      if (!line) return FixAnswer::kNone;
      words = std::istringstream(*line);
    }
    switch (std::toupper(static_cast<unsigned char>(answer[0]))) {
      case 'Y':
        return FixAnswer::kYes;
      case 'N':
        return FixAnswer::kNo;
      case 'A':
        return FixAnswer::kAbort;
      default:
        break;
    }
  }
}

int save(LogCopy& copy, const std::string& path, const std::string& original) {
  if (const Status saved = copy.save(path, original); !saved) {
    fmt::print(stderr, "Cannot write {}: {}\n", path, error_text(saved.error()));
    return kUnexpected;
  }
  return 0;
}

// Whether the file ends inside the entry at `position`, as opposed to the entry having a wrong end marker. Apache's
// reader treats the first case as the end of the log and the second as an error.
bool ends_inside(const std::string& path, int64_t position) {
  const auto text = storage::posix_fs().read_data_file(path);
  if (!text || text->size() < static_cast<size_t>(position) + 12) return true;
  uint32_t length = 0;
  for (size_t i = 8; i < 12; ++i)
    length = length << 8 | static_cast<unsigned char>((*text)[static_cast<size_t>(position) + i]);
  return text->size() < static_cast<size_t>(position) + 12 + length;
}

int dump(LogFileReader& log, const TxnLogRequest& o) {
  const std::string fixed_path = o.file + ".fixed";
  if (o.recover && storage::posix_fs().exists(fixed_path)) {
    fmt::print(stderr, "Recovery file {} already exists or not writable\n", fixed_path);
    return kUnexpected;
  }
  fmt::print(stdout, "ZooKeeper Transactional Log File with dbid {} txnlog format version 2\n", log.dbid());
  LogCopy copy(log.dbid());
  int count = 0;
  int fixed = 0;
  while (true) {
    const auto entry = log.next();
    if (!entry) {
      fmt::print(stderr, "Cannot read {}: {}\n", o.file, error_text(entry.error()));
      return kUnexpected;
    }
    if (entry->kind == LogEntry::Kind::kEnd || entry->kind == LogEntry::Kind::kTorn) {
      const auto behind = log.trailing_data();
      if (behind && *behind == LogFileReader::TrailingData::kTxns) {
        fmt::print(stderr, "The entry at byte {} cannot be read, and transactions follow it: this file is corrupt.\n",
                   entry->position);
        return kUnexpected;
      }
      if (entry->kind == LogEntry::Kind::kTorn && ends_inside(o.file, entry->position)) {
        hint(fmt::format("the file ends inside a transaction, at byte {}; a server drops it", entry->position));
      } else if (entry->kind == LogEntry::Kind::kTorn) {
        fmt::print(stderr, "Last transaction was partial.\n");
        if (!o.recover) return kUnexpected;
      }
      break;
    }
    uint64_t checksum = entry->checksum;
    if (entry->kind == LogEntry::Kind::kBadMark) {
      fmt::print(stdout, "END MARK {} - {}", o.recover ? "FIXED" : "ERROR", line_of(*entry));
    } else if (entry->kind != LogEntry::Kind::kTxn) {
      fmt::print(stdout, "CRC {} - {}", o.recover && o.yes ? "FIXED" : "ERROR", line_of(*entry));
      if (o.recover) {
        const FixAnswer fix = o.yes ? FixAnswer::kYes : confirm_fix();
        if (fix == FixAnswer::kAbort || fix == FixAnswer::kNone) {
          fmt::print(stderr, "Recovery aborted.\n");
          if (fix == FixAnswer::kAbort) return 0;
          hint("standard input has no answer; add --yes to fix every checksum without a question");
          return kUnexpected;
        }
        if (fix == FixAnswer::kYes) checksum = adler32(entry->payload), ++fixed;
      }
    }
    if (!o.recover || o.verbose) fmt::print(stdout, "{}", line_of(*entry));
    if (o.recover) copy.add(entry->payload, checksum);
    ++count;
  }
  fmt::print(stdout, "EOF reached after {} txns.\n", count);
  if (!o.recover) return 0;
  if (const int failed = save(copy, fixed_path, o.file)) return failed;
  fmt::print(stdout, "Recovery file {} has been written with {} fixed CRC error(s)\n", fixed_path, fixed);
  return 0;
}

int chop_failed(const TxnLogRequest& o) {
  fmt::print(stdout, "Got exception: Failed to chop {}\n", o.file.substr(o.file.rfind('/') + 1));
  return kInvalid;
}

int chop(LogFileReader& log, const TxnLogRequest& o) {
  fmt::print(stdout, "ZooKeeper Transactional Log File with dbid {} txnlog format version 2\n", log.dbid());
  LogCopy copy(log.dbid());
  int count = 0;
  Zxid previous = -1;
  while (true) {
    const auto entry = log.next();
    if (!entry) {
      fmt::print(stderr, "Cannot read {}: {}\n", o.file, error_text(entry.error()));
      return kUnexpected;
    }
    const bool whole = entry->kind == LogEntry::Kind::kTxn;
    if (!whole && previous != *o.zxid) {
      if (entry->kind == LogEntry::Kind::kEnd) {
        fmt::print(stdout, "EOF reached after {} txns.\n", count);
      } else {
        fmt::print(stdout, "CRC doesn't match or the entry is incomplete at byte {}, before zxid {:x}\n",
                   entry->position, *o.zxid);
      }
      return chop_failed(o);
    }
    if (!whole && entry->kind == LogEntry::Kind::kEnd) {
      fmt::print(stdout, "EOF reached after {} txns.\n", count);
      return chop_failed(o);  // nothing to chop
    }
    if (!whole || entry->zxid() > *o.zxid) {
      if (previous != *o.zxid) {
        fmt::print(stdout, "This log does not contain zxid {:x}\n", *o.zxid);
        return chop_failed(o);
      }
      fmt::print(stdout, "Chopping at {:x} new log has {} records\n", *o.zxid, count);
      return save(copy, fmt::format("{}.chopped{}", o.file, *o.zxid), o.file);
    }
    if (previous != -1 && entry->zxid() != previous + 1) {
      const bool same_epoch = entry->zxid() >> 32 == previous >> 32;
      if (same_epoch || (entry->zxid() & 0xffffffff) != 1)
        fmt::print(stdout, "There is {}-epoch gap between {:x} and {:x}\n", same_epoch ? "intra" : "inter", previous,
                   entry->zxid());
    }
    previous = entry->zxid();
    copy.add(entry->payload, entry->checksum);
    ++count;
  }
}

int run_txn_log_toolkit(const Invocation& invocation, const Parsed&) {
  if (std::ranges::any_of(invocation.args, is_help_option)) return print_text(command_help(invocation));

  const auto usage_error = [] {
    std::fputs(kTxnLogUsage, stdout);
    return kUnexpected;
  };
  const auto args = parse_zk_args(invocation.args, kTxnLogOptions);
  if (!args) {
    fmt::print(stderr, "{}\n\n", args.error().cause);
    return usage_error();
  }
  TxnLogRequest o{.recover = args->has("r"), .verbose = args->has("v"), .yes = args->has("y"), .chop = args->has("c")};
  for (const auto& [name, value] : args->options) {
    if (name != "z") continue;
    o.zxid = parse_decimal_or_hex<int64_t>(value);
    if (o.zxid) continue;
    fmt::print(stderr, "Exception in thread \"main\" java.lang.NumberFormatException: For input string: \"{}\"\n",
               value);
    return kUnexpected;
  }
  if (!args->words.empty()) o.file = args->words.front();
  if (o.file.empty()) return usage_error();

  auto log = LogFileReader::open(storage::posix_fs(), o.file);
  if (!log && (log.error().code == Errc::kCorrupt || log.error().code == Errc::kUnsupportedVersion)) {
    fmt::print(stderr, "Invalid magic number for {}\n", o.file.substr(o.file.rfind('/') + 1));
    return kInvalid;
  }
  if (!log) {
    fmt::print(stderr, "File doesn't exist or not readable: {}\n", o.file);
    return kUnexpected;
  }
  const int status = o.chop && o.zxid ? chop(*log, o) : dump(*log, o);
  return report_lost_output() ? kUnexpected : status;
}

}  // namespace

const Command kZkTxnLogToolkitCommand{
    .name = "zk-txn-log-toolkit",
    .aliases = {"zkTxnLogToolkit", "zkTxnLogToolkit.sh"},
    .summary = "Print, repair or truncate a transaction log",
    .synopsis = "[-dhrvyc] FILE [-z ZXID]",
    .description =
        "Reads a transaction log of a stopped ZooKeeper server. The file is never modified. --recover and --chop write "
        "a new file, which you can then move into place.",
    .options = kTxnLogOptions,
    .grammar = Grammar::kRaw,
    .run = run_txn_log_toolkit,
    .examples =
        "kz zk-txn-log-toolkit /var/lib/zookeeper/version-2/log.100000001\n"
        "kz zk-txn-log-toolkit --recover --yes log.100000001\n"
        "kz zk-txn-log-toolkit --chop --zxid 0x100000020 log.100000001\n",
};

}  // namespace kz::cmd
