// kz zk-server-initialize (zkServer-initialize.sh) creates empty data directories and, optionally, the myid file.
// Source: bin/zkServer-initialize.sh @ 3.8.0. The messages, output streams and exit statuses match the script.
#include <fmt/format.h>

#include <cstdio>
#include <cstring>

#include "cmd/environment/config_file.h"
#include "cmd/server_setup/zk_script_env.h"
#include "cmd/server_setup/zoo_config_file.h"
#include "cmd/zookeeper/zk_server.h"
#include "core/base/failure.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

struct InitializeRequest {
  std::string config;
  std::string myid;
  bool force = false;
};

int initialize_usage(const std::string& called, const std::string& config) {
  fmt::print(
      "usage: {} <parameters>\n  Optional parameters:\n"
      "     -h                                                    Display this message\n"
      "     --help                                                Display this message\n"
      "     --configfile={:<40} ZooKeeper config file\n"
      "     --myid=#                                              Set the myid to be used, if any (1-255)\n"
      "     --force                                               Force creation of the data/txnlog dirs\n",
      called, config);
  return 1;
}

// Deletes the existing data and creates an empty version-2 directory.
Fallible<void> reset(storage::FileSystem& fs, const std::string& directory) {
  for (const char* part : {"/myid", "/version-2"}) {
    if (fs.exists(directory + part) && !fs.remove_tree(directory + part))
      return failure("cannot remove " + directory + part);
  }
  Status created = fs.create_directories(directory);  // as a parent, it would stay open to other users
  if (created) created = fs.create_directories(directory + "/version-2");
  if (!created)
    return failure("cannot create " + directory +
                   "/version-2: " + std::strerror(static_cast<int>(created.error().detail)));
  return {};
}

int initialize(const InitializeRequest& o) {
  auto& fs = storage::posix_fs();
  const auto text = fs.read_file(o.config);
  if (!text) {
    fmt::print("Unable to find config file at {}\n", o.config);
    return 1;
  }
  if (const std::string directories = commented_directories(o.config, *text); !directories.empty()) {
    fmt::print(stderr, "{}\n", directories);
    return 1;
  }
  if (const auto decoded = decode_config_file(o.config, *text); !decoded) {
    fmt::print(stderr, "{}\n", decoded.error());
    return 1;
  }
  const std::string data = config_value(*text, "dataDir");
  const std::string log = config_value(*text, "dataLogDir");
  if (data.empty()) {
    fmt::print("Unable to determine dataDir from {}\n", o.config);
    return 1;
  }
  if (o.force) {
    fmt::print("Force enabled, data/txnlog directories will be re-initialized\n");
  } else if (fs.exists(data + "/version-2")) {
    fmt::print("ZooKeeper data directory already exists at {} (or use --force to force re-initialization)\n", data);
    return 1;
  } else if (!log.empty() && fs.exists(log + "/version-2")) {
    fmt::print("ZooKeeper txnlog directory already exists at {} (or use --force to force re-initialization)\n", log);
    return 1;
  }
  for (const std::string& directory : {data, log}) {
    if (directory.empty()) continue;
    if (const auto done = reset(fs, directory); !done) {
      fmt::print(stderr, "{}\n", done.error());
      return 1;
    }
  }
  if (o.myid.empty()) {
    fmt::print("No myid provided, be sure to specify it in {}/myid if using non-standalone\n", data);
  } else {
    fmt::print("Using myid of {}\n", o.myid);
    if (!fs.write_atomically(data + "/myid", o.myid + "\n")) {
      fmt::print(stderr, "cannot write {}/myid\n", data);
      return 1;
    }
  }
  if (!fs.write_atomically(data + "/initialize", "")) {
    fmt::print(stderr, "cannot write {}/initialize\n", data);
    return 1;
  }
  return 0;
}

int run_initialize(const Invocation& invocation, const Parsed&) {
  Invocation bare = invocation;
  bare.args.clear();
  InitializeRequest o;
  o.config = zk_script_env(bare).config_file;
  const auto& args = invocation.args;
  for (size_t i = 0; i < args.size(); ++i) {
    const std::string& arg = args[i];
    if (arg == "--force") {
      o.force = true;
    } else if (arg.starts_with("--configfile=") && arg.size() > 13) {
      o.config = arg.substr(13);
    } else if (arg.starts_with("--myid=") && arg.size() > 7) {
      o.myid = arg.substr(7);
    } else if ((arg == "--configfile" || arg == "--myid") && i + 1 < args.size()) {
      (arg == "--myid" ? o.myid : o.config) = args[i + 1];
      ++i;
    } else {
      const bool help = arg == "-h" || arg == "--help";
      if (!help) fmt::print("Unknown option: {}\n", arg);
      const int status = initialize_usage(invocation.script_name(), o.config);
      return help ? 0 : status;
    }
  }
  return initialize(o);
}

constexpr Option kInitializeOptions[] = {
    {.name = "configfile",
     .kind = ArgKind::kString,
     .metavar = "FILE",
     .help = "The zoo.cfg that defines dataDir and dataLogDir. The default is the same as for zk-server."},
    {.name = "myid", .kind = ArgKind::kString, .metavar = "N", .help = "The server id to write to dataDir/myid."},
    {.name = "force", .help = "Delete any existing data."},
};

}  // namespace

const Command kZkServerInitializeCommand{
    .name = "zk-server-initialize",
    .aliases = {"zkServer-initialize", "zkServer-initialize.sh"},
    .summary = "Create empty ZooKeeper data directories",
    .synopsis = "[--configfile FILE] [--myid N] [--force]",
    .description =
        "Creates version-2 in dataDir and dataLogDir, and writes myid if --myid is given. It also creates the marker "
        "file `initialize`, which tells the server that the directory is intentionally empty. The command fails if "
        "data already exists. With --force, it permanently deletes that data.",
    .options = kInitializeOptions,
    .grammar = Grammar::kRaw,
    .run = run_initialize,
    .examples = "kz zk-server-initialize --configfile /etc/zookeeper/zoo.cfg --myid 1\n",
};

}  // namespace kz::cmd
