// Locates the configuration and the log files the way zkEnv.sh and zkServer.sh do. Source: bin/zkEnv.sh,
// bin/zkServer.sh @ 3.8.0.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/environment/config_file.h"
#include "cmd/process/logging.h"
#include "core/base/failure.h"

namespace kz::cmd {

struct ZkScriptEnv {
  std::string bin_dir;                                        // ZOOBINDIR: absolute directory of the invoked command
  std::string config_dir;                                     // ZOOCFGDIR
  std::string config_file;                                    // ZOOCFG, as the script prints it
  std::string log_dir;                                        // ZOO_LOG_DIR
  std::string log_name;                                       // ZOO_LOG_FILE
  std::string out_file;                                       // zookeeper-$USER-server-$HOSTNAME.out in log_dir
  ServerLog log;                                              // ZOO_LOG4J_PROP
  Fallible<void> log_valid;                                   // whether ZOO_LOG4J_PROP is supported
  std::vector<std::string> args;                              // the subcommand and its arguments
  std::map<std::string, std::string, std::less<>> variables;  // the environment after sourcing the files
  std::string variable(std::string_view name) const;          // "" when unset
};
// Sources bin/zkEnv.sh, conf/zookeeper-env.sh and conf/java.env in a shell, like the script. The configuration file
// does not have to exist.
ZkScriptEnv zk_script_env(const Invocation& invocation);

// Exports the client JVM flags that those files set, so that load_system_properties() sees them.
void export_client_flags(const ZkScriptEnv& env);

// Parses "LEVEL[,APPENDER...]", the syntax of releases up to 3.7. ROLLINGFILE writes to `file`.
Fallible<void> parse_log4j_prop(std::string_view text, const std::string& file, ServerLog& log);

}  // namespace kz::cmd
