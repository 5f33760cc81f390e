// kz zk-cleanup (zkCleanup.sh) deletes old snapshots and transaction logs. Source: bin/zkCleanup.sh, PurgeTxnLog @
// 3.8.0.
#include <fmt/format.h>

#include <cstdio>
#include <ctime>

#include "cmd/cli/help.h"
#include "cmd/environment/config_file.h"
#include "cmd/server_setup/zk_script_env.h"
#include "cmd/tool/run_command.h"
#include "cmd/zookeeper/offline/zk_tools.h"
#include "core/base/error_text.h"
#include "core/text/number.h"
#include "storage/fs.h"
#include "storage/zk/data_dir.h"
#include "storage/zk/purge.h"

namespace kz::cmd {
namespace {

// DateFormat.getDateTimeInstance() in the English locale: "Nov 22, 2026, 2:49:21 AM".
std::string java_date_time(int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm local{};
  ::localtime_r(&seconds, &local);
  char month[16];
  std::strftime(month, sizeof month, "%b", &local);
  const int hour = local.tm_hour % 12 == 0 ? 12 : local.tm_hour % 12;
  return fmt::format("{} {}, {}, {}:{:02}:{:02} {}", month, local.tm_mday, local.tm_year + 1900, hour, local.tm_min,
                     local.tm_sec, local.tm_hour < 12 ? "AM" : "PM");
}

int cleanup_usage() {
  std::fputs(
      "Usage:\n"
      "PurgeTxnLog dataLogDir [snapDir] -n count\n"
      "\tdataLogDir -- path to the txn log directory\n"
      "\tsnapDir -- path to the snapshot directory\n"
      "\tcount -- the number of old snaps/logs you want to keep, value should be greater than or equal to 3\n",
      stdout);
  return 1;
}

int run_cleanup(const Invocation& invocation, const Parsed&) {
  if (!invocation.args.empty() && is_help_option(invocation.args[0])) return print_text(command_help(invocation));
  auto& fs = storage::posix_fs();
  // The script prepends the directories from zoo.cfg to its arguments. Unlike in zkServer.sh, the second argument is
  // not a configuration file.
  Invocation bare = invocation;
  const bool config_given = bare.args.size() > 1 && bare.args[0] == "--config";
  if (config_given && bare.args[1].empty()) {  // zk_script_env() would take the default directory
    fmt::print(stderr, "--config requires a directory\n");
    return 1;
  }
  bare.args.resize(config_given ? 2 : 0);
  const std::string file = zk_script_env(bare).config_file, text = fs.read_file(file).value_or("");
  if (const auto decoded = decode_config_file(file, text); !decoded) {
    fmt::print(stderr, "{}\n", decoded.error());
    return 1;
  }
  std::vector<std::string> args;
  for (const char* key : {"dataLogDir", "dataDir"}) {
    if (std::string directory = config_value(text, key); !directory.empty()) args.push_back(std::move(directory));
  }
  const auto own = invocation.args.begin() + (config_given ? 2 : 0);
  // Also accept PurgeTxnLog's syntax, which starts with the directories and needs no configuration.
  if (own != invocation.args.end() && !own->starts_with('-')) args.clear();
  args.insert(args.end(), own, invocation.args.end());

  if (args.size() < 3 || args.size() > 4) return cleanup_usage();
  for (size_t i = 0; i + 2 < args.size(); ++i) {
    if (fs.exists(args[i])) continue;
    fmt::print(stderr, "Path '{}' does not exist. \n", args[i]);
    return cleanup_usage();
  }
  const std::string& number = args.back();
  const auto parsed = parse_integer<int>(number);
  if (!parsed) {
    fmt::print(stderr, "'{}' can not be parsed to integer.\n", number);
    return cleanup_usage();
  }
  const int keep = *parsed;
  if (keep < storage::zk::kSnapshotsKeptMin) {
    fmt::print(stderr, "count should be greater than or equal to {}\n", storage::zk::kSnapshotsKeptMin);
    return cleanup_usage();
  }
  if (args[args.size() - 2] != "-n") return cleanup_usage();

  const std::string log_dir = args[0] + "/version-2";
  const std::string snapshot_dir = (args.size() == 4 ? args[1] : args[0]) + "/version-2";
  if (const auto valid = storage::zk::check_swapped_directories(fs, log_dir, snapshot_dir); !valid) {
    fmt::print(stderr, "{}\n", valid.error());
    return 1;
  }
  int status = 0;
  const auto report = [&status](const std::string& path, const storage::FileInfo& info, const Status& removed) {
    fmt::print(stdout, "Removing file: {}\t{}\n", java_date_time(info.mtime_ms), path);
    if (removed) return;
    fmt::print(stderr, "Failed to remove {}\n", path);
    status = 1;
  };
  const auto done = storage::zk::purge(fs, log_dir, snapshot_dir, keep, report);
  if (done) return status;
  fmt::print(stderr, "Cannot purge {}: {}\n", snapshot_dir, error_text(done.error()));
  return 1;
}

constexpr Option kCleanupOptions[] = {
    {.name = "n",
     .kind = ArgKind::kInt,
     .metavar = "count",
     .help = "Number of snapshots to keep, at least 3. The transaction logs that they need are also kept.",
     .one_dash = true},
};

}  // namespace

const Command kZkCleanupCommand{
    .name = "zk-cleanup",
    .aliases = {"zkCleanup", "zkCleanup.sh"},
    .summary = "Delete old snapshots and transaction logs",
    .synopsis = "[--config CONF-DIR] [DATA-LOG-DIR [DATA-DIR]] -n COUNT",
    .description =
        "Keeps the newest COUNT complete snapshots and the transaction logs that they need, and deletes the rest. If "
        "no directories are given, they are read from zoo.cfg, which is located as for zk-server. It is safe to run "
        "this while the server is running.",
    .options = kCleanupOptions,
    .grammar = Grammar::kRaw,
    .run = run_cleanup,
    .examples =
        "kz zk-cleanup --config /etc/zookeeper -n 5\n"
        "kz zk-cleanup /var/lib/zookeeper -n 3\n",
};

}  // namespace kz::cmd
