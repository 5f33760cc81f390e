#include "cmd/server_setup/zk_script_env.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>

#include "cmd/environment/log4j.h"
#include "cmd/environment/system_properties.h"
#include "core/text/escape.h"
#include "core/text/text.h"
#include "storage/fs.h"

extern char** environ;

namespace kz::cmd {
namespace {

constexpr const char* kEtc = "/etc/zookeeper";
constexpr const char* kPackageConfigDir = "/etc/kz";  // of the deb and the rpm, which install the scripts in /usr/bin

using Variables = std::map<std::string, std::string, std::less<>>;

void add_variable(Variables& variables, std::string_view entry) {
  const size_t eq = entry.find('=');
  if (eq != std::string_view::npos) variables[std::string(entry.substr(0, eq))] = entry.substr(eq + 1);
}

// Apache's scripts source the environment files with bash, so these may use its syntax.
constexpr const char* kBashIfInstalled = "$(command -v bash || echo /bin/sh)";

// Sources the file in a shell and imports every variable that it sets.
void source(Variables& variables, const std::string& file, const std::string& shell = kBashIfInstalled) {
  if (!storage::posix_fs().exists(file)) return;
  std::string assignments = "env ";  // the shell would take a name with a dot for a command
  for (const auto& [name, value] : variables) {
    if (name.starts_with("ZOO") || name.ends_with("JVMFLAGS")) assignments += shell_quote(name + "=" + value) + " ";
  }
  const std::string script =
      assignments + shell + " -c " + shell_quote("set -a; . " + shell_quote(file) + " >/dev/null; env -0");
  const std::unique_ptr<FILE, int (*)(FILE*)> pipe(::popen(script.c_str(), "re"), &::pclose);
  if (!pipe) return;
  std::string all;
  std::array<char, 4096> block;
  while (const size_t n = std::fread(block.data(), 1, block.size(), pipe.get())) all.append(block.data(), n);
  for (size_t at = 0; at < all.size();) {
    const size_t end = std::min(all.find('\0', at), all.size());
    add_variable(variables, std::string_view(all).substr(at, end - at));
    at = end + 1;
  }
}

std::string absolute_directory(const std::string& path) {
  std::array<char, PATH_MAX> resolved{};
  // Like `cd dir; pwd`, do not resolve symbolic links in the path. Only prepend the working directory.
  if (path.starts_with('/')) return path;
  if (::realpath(".", resolved.data()) == nullptr) return path;
  return path == "." ? resolved.data() : std::string(resolved.data()) + "/" + path;
}

// Follows the symbolic links from the invoked path and returns the first directory that has ../conf.
std::string bin_directory(const std::string& called_path) {
  std::string path = called_path;
  const std::string first = absolute_directory(storage::parent_directory(path));
  for (int hops = 0; hops < 16; ++hops) {
    const std::string dir = absolute_directory(storage::parent_directory(path));
    if (storage::posix_fs().exists(dir + "/../conf")) return dir;
    std::array<char, PATH_MAX> target{};
    const ssize_t n = ::readlink(path.c_str(), target.data(), target.size() - 1);
    if (n <= 0) break;
    const std::string next(target.data(), static_cast<size_t>(n));
    path = next.starts_with('/') ? next : dir + "/" + next;
  }
  // bin/kz was invoked directly. `make install` creates a ZooKeeper home in ../zookeeper.
  const std::string home = storage::parent_directory(first) + "/zookeeper";
  return !storage::posix_fs().exists(first + "/.." + kEtc) && storage::posix_fs().exists(home + "/conf") ? home + "/bin"
                                                                                                         : first;
}

// Sources bin/zkEnv.sh, where many installations set the log directory. That script sources the other environment files
// itself. Returns false if it is missing or exits early, as Apache's version does without Java.
bool source_zk_env(ZkScriptEnv& env) {
  Variables variables = env.variables;
  variables["ZOOBINDIR"] = env.bin_dir;
  if (!env.config_dir.empty()) variables["ZOOCFGDIR"] = env.config_dir;
  variables.erase("ZOOKEEPER_PREFIX");
  source(variables, env.bin_dir + "/zkEnv.sh", "2>/dev/null bash");  // Apache's version needs bash
  if (!variables.contains("ZOOKEEPER_PREFIX")) return false;
  env.variables = std::move(variables);
  env.config_dir = env.variable("ZOOCFGDIR");
  env.config_file = env.variable("ZOOCFG");  // zkEnv.sh has made this a full path
  return true;
}

std::string default_config_directory(const std::string& bin_dir) {
  const std::string prefix = bin_dir + "/..";
  for (const std::string& directory : {prefix + "/conf", prefix + kEtc}) {
    if (storage::posix_fs().exists(directory)) return directory;
  }
  const bool packaged = (bin_dir == "/usr/bin" || bin_dir == "/bin") && storage::posix_fs().exists(kPackageConfigDir);
  return packaged ? kPackageConfigDir : prefix + "/conf";
}

void source_env_files(ZkScriptEnv& env) {
  if (env.config_dir.empty()) env.config_dir = default_config_directory(env.bin_dir);
  source(env.variables, env.config_dir + "/zookeeper-env.sh");
  const std::string name = env.variable("ZOOCFG");
  env.config_file = env.config_dir + "/" + (name.empty() ? "zoo.cfg" : name);
  source(env.variables, env.config_dir + "/java.env");
}

}  // namespace

std::string ZkScriptEnv::variable(std::string_view name) const {
  const auto it = variables.find(name);
  return it == variables.end() ? "" : it->second;
}

ZkScriptEnv zk_script_env(const Invocation& invocation) {
  ZkScriptEnv env;
  for (char** entry = environ; *entry != nullptr; ++entry) add_variable(env.variables, *entry);
  env.args = invocation.args;
  env.config_dir = env.variable("ZOOCFGDIR");
  if (env.args.size() > 1 && env.args[0] == "--config") {
    env.config_dir = env.args[1];
    env.args.erase(env.args.begin(), env.args.begin() + 2);
  }
  env.bin_dir = bin_directory(invocation.called_path);
  if (!source_zk_env(env)) source_env_files(env);
  env.log_dir = env.variable("ZOO_LOG_DIR");
  if (env.log_dir.empty()) env.log_dir = default_log_directory(env.bin_dir);

  const std::string file = env.args.size() > 1 ? env.args[1] : "";
  if (!file.empty()) env.config_file = env.config_dir + "/" + file;
  // The argument is a path, not a file name in the configuration directory.
  if (storage::parent_directory(env.config_file) != env.config_dir && !file.empty()) env.config_file = file;

  std::array<char, HOST_NAME_MAX + 1> host{};
  ::gethostname(host.data(), host.size() - 1);
  env.out_file = env.log_dir + "/zookeeper-" + env.variable("USER") + "-server-" + host.data() + ".out";
  env.log.layout = LogLayout::kZooKeeper;
  env.log.audit_file = env.log_dir + "/zookeeper_audit.log";
  env.log_name = env.variable("ZOO_LOG_FILE");
  if (env.log_name.empty()) env.log_name = "zookeeper-" + env.variable("USER") + "-server-" + host.data() + ".log";
  env.log_valid = parse_log4j_prop(env.variable("ZOO_LOG4J_PROP"), env.log_dir + "/" + env.log_name, env.log);
  return env;
}

void export_client_flags(const ZkScriptEnv& env) {
  for (const char* name : {"CLIENT_JVMFLAGS", "JVMFLAGS", kJvmVariables[0], kJvmVariables[1], kJvmVariables[2]}) {
    if (const std::string value = env.variable(name); !value.empty()) ::setenv(name, value.c_str(), 1);
  }
}

Fallible<void> parse_log4j_prop(std::string_view text, const std::string& file, ServerLog& log) {
  constexpr std::pair<std::string_view, log::Level> kLevels[] = {
      {"ALL", log::Level::kTrace},   {"TRACE", log::Level::kTrace}, {"DEBUG", log::Level::kDebug},
      {"INFO", log::Level::kInfo},   {"WARN", log::Level::kWarn},   {"ERROR", log::Level::kError},
      {"FATAL", log::Level::kFatal}, {"OFF", log::Level::kOff},
  };
  if (trim(text).empty()) return {};
  Fallible<void> valid;
  log.console = false;
  for (bool first = true; !text.empty(); first = false) {
    const size_t comma = std::min(text.find(','), text.size());
    const std::string word = upper(trim(text.substr(0, comma)));
    text.remove_prefix(std::min(comma + 1, text.size()));
    const auto level = std::find_if(std::begin(kLevels), std::end(kLevels), [&](auto& l) { return l.first == word; });
    if (first && level != std::end(kLevels)) {
      log.level = level->second;
    } else if (!first && word == "CONSOLE") {
      log.console = true;
    } else if (!first && word == "ROLLINGFILE") {
      log.file = file;
    } else {
      valid = failure("ZOO_LOG4J_PROP: unknown " + std::string(first ? "level" : "appender") + " '" + word +
                      "' (allowed: " + (first ? "TRACE, DEBUG, INFO, WARN, ERROR, OFF" : "CONSOLE, ROLLINGFILE") + ")");
    }
  }
  if (log.file.empty()) log.console = true;
  return valid;
}

}  // namespace kz::cmd
