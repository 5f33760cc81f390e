// kz zk-snapshot-toolkit (zkSnapShotToolkit.sh) prints the nodes and sessions in a snapshot. Source: SnapshotFormatter
// @ 3.8.0.
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "cmd/cli/help.h"
#include "cmd/process/wall_clock.h"
#include "cmd/terminal/output.h"
#include "cmd/tool/run_command.h"
#include "cmd/zk_client/zk_cli_text.h"
#include "cmd/zookeeper/common/zk_snapshot_tree.h"
#include "cmd/zookeeper/offline/zk_tools.h"
#include "core/base/failure.h"
#include "core/bytes/base64.h"
#include "storage/zk/file_names.h"

namespace kz::cmd {
namespace {

constexpr int kFirstInode = 1000;

// Checks that the file is readable, with the messages of ZKUtil.validateFileInput.
Fallible<void> validate_file(const std::string& path) {
  std::error_code ignored;
  const std::string absolute = std::filesystem::current_path(ignored) / path;
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return failure("File '" + absolute + "' does not exist.");
  if (::access(path.c_str(), R_OK) != 0) return failure("Read permission is denied on the file '" + absolute + "'");
  if (S_ISDIR(info.st_mode)) return failure("'" + absolute + "' is a directory. it must be a file.");
  return {};
}

std::string hex(std::string_view name, int64_t value) {
  return fmt::format("  {} = {:#016x}\n", name, static_cast<uint64_t>(value));
}

class Printer {
 public:
  Printer(const SnapshotTree& snapshot, bool data) : snapshot_(snapshot), data_(data) {}

  void details(Zxid zxid_of_name) {
    // Apache counts the root twice, because it is stored under both "" and "/".
    out_.put(fmt::format("ZNode Details (count={}):\n", snapshot_.tree.node_count() + 1));
    Zxid last = zxid_of_name;
    for (const auto& one : snapshot_.subtrees(snapshot_.root())) last = std::max(last, node(*one.node));
    out_.put("----\nSession Details (sid, timeout, ephemeralCount):\n");
    for (const auto& [id, timeout] : snapshot_.session_list()) {
      out_.put(fmt::format("{:#016x}, {}, {}\n", static_cast<uint64_t>(id), timeout,
                           snapshot_.tree.ephemerals_of(id).size()));
    }
    out_.put(fmt::format("----\nLast zxid: 0x{:x}\n", static_cast<uint64_t>(last)));
  }

  void json() {
    out_.put(fmt::format("[1,0,{{\"progname\":\"SnapshotFormatter.java\",\"progver\":\"0.01\",\"timestamp\":{}}}",
                         wall_ms()));
    size_t open = 0;  // a node with children opens an array
    for (const auto& one : snapshot_.subtrees(snapshot_.root())) {
      const auto depth = static_cast<size_t>(one.depth);
      const size_t bytes = one.node->data().size();
      out_.put(fmt::format("{},{}{{\"name\":\"{}\",\"asize\":{},\"dsize\":{},\"dev\":0,\"ino\":{}}}",
                           std::string(open - depth, ']'), one.descendants == 0 ? "" : "[",
                           escaped(depth == 0 ? std::string_view("/") : one.node->name()), bytes, bytes, ++inode_));
      open = one.descendants == 0 ? depth : depth + 1;
    }
    out_.put(std::string(open + 1, ']'));
  }

  int finish() { return finish_output(out_, 0); }

 private:
  // Prints the node and returns its highest zxid.
  Zxid node(const zk::Node& n) {
    out_.put("----\n" + (&n == &snapshot_.root() ? std::string("/") : snapshot_.tree.path_of(n)) + "\n");
    const zk::StatPersisted stat = snapshot_.tree.persisted_of(n);
    out_.put(hex("cZxid", stat.czxid) + "  ctime = " + java_date(stat.ctime) + "\n" + hex("mZxid", stat.mzxid) +
             "  mtime = " + java_date(stat.mtime) + "\n" + hex("pZxid", stat.pzxid) +
             fmt::format("  cversion = {}\n  dataVersion = {}\n  aclVersion = {}\n", stat.cversion, stat.version,
                         stat.aversion) +
             hex("ephemeralOwner", stat.ephemeral_owner));
    out_.put(data_ ? "  data = " + to_base64(as_text(n.data())) + "\n"
                   : fmt::format("  dataLength = {}\n", n.data().size()));
    return std::max(stat.mzxid, stat.pzxid);
  }

  static std::string escaped(std::string_view text) {
    std::string out;
    for (const char c : text) {
      constexpr std::string_view kPlain = "\b\t\n\f\r\"\\";
      constexpr std::string_view kLetters = "btnfr\"\\";
      if (const size_t at = kPlain.find(c); at != std::string_view::npos) {
        out += '\\';
        out += kLetters[at];
      } else if (static_cast<unsigned char>(c) < 0x20) {
        out += fmt::format("\\u{:04X}", static_cast<int>(c));
      } else {
        out += c;
      }
    }
    return out;
  }

  const SnapshotTree& snapshot_;
  bool data_;
  Output out_;
  int inode_ = kFirstInode;
};

int run_snapshot_toolkit(const Invocation& invocation, const Parsed&) {
  bool data = false, json = false;
  size_t i = 0;
  const auto& args = invocation.args;
  for (; i < args.size(); ++i) {
    if (is_help_option(args[i])) return print_text(command_help(invocation));
    if (args[i] != "-d" && args[i] != "-json") break;
    (args[i] == "-d" ? data : json) = true;
  }
  if (i + 1 != args.size()) {
    fmt::print(stderr,
               "USAGE: SnapshotFormatter [-d|-json] snapshot_file\n       -d dump the data for each znode\n"
               "       -json dump znode info in json format\n");
    return kInvalidInvocation;
  }
  const std::string& path = args[i];
  if (const auto valid = validate_file(path); !valid) {
    fmt::print(stderr, "{}\n", valid.error());
    return kInvalidInvocation;
  }
  if (data && json) {
    fmt::print(stderr, "Cannot specify both data dump (-d) and json mode (-json) in same call\n");
    return kInvalidInvocation;
  }
  const auto snapshot = SnapshotTree::read(path);
  if (!snapshot) {
    fmt::print(stderr, "Exception in thread \"main\" {}\n", snapshot.error());
    return 1;
  }
  Printer printer(**snapshot, data);
  if (json) {
    printer.json();
  } else {
    printer.details(storage::zk::zxid_of_name(path.substr(path.rfind('/') + 1), "snapshot").value_or(-1));
  }
  return printer.finish();
}

constexpr Option kSnapshotOptions[] = {
    {.name = "d", .help = "Print the data of each node, in base64, instead of its length.", .one_dash = true},
    {.name = "json", .help = "Print node names and sizes as JSON, in ncdu's export format.", .one_dash = true},
};

}  // namespace

const Command kZkSnapshotToolkitCommand{
    .name = "zk-snapshot-toolkit",
    .aliases = {"zkSnapShotToolkit", "zkSnapShotToolkit.sh", "org.apache.zookeeper.server.SnapshotFormatter"},
    .summary = "Print a ZooKeeper snapshot",
    .synopsis = "[-d|-json] SNAPSHOT-FILE",
    .description =
        "Prints every node in a snapshot file with its stat and data length, followed by the sessions and the last "
        "zxid. The file name's extension selects gzip or snappy decompression. The file is not modified, so it is safe "
        "to run this while the server is running.",
    .options = kSnapshotOptions,
    .grammar = Grammar::kRaw,
    .run = run_snapshot_toolkit,
    .examples =
        "kz zk-snapshot-toolkit /var/lib/zookeeper/version-2/snapshot.100000000\n"
        "kz zk-snapshot-toolkit -json /var/lib/zookeeper/version-2/snapshot.100000000\n",
};

}  // namespace kz::cmd
