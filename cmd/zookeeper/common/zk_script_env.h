// What zkEnv.sh and the head of zkServer.sh work out before a verb runs: where the configuration, the logs and the pid
// file are. Source: bin/zkEnv.sh, bin/zkServer.sh @ 3.8.0.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/process/logging.h"

namespace kz::cmd {

struct ZkScriptEnv {
  std::string bin_dir;            // ZOOBINDIR: the directory by which the program was called, absolute
  std::string config_dir;         // ZOOCFGDIR
  std::string config_file;        // ZOOCFG, as the script prints it
  std::string log_dir;            // ZOO_LOG_DIR
  std::string out_file;           // zookeeper-$USER-server-$HOSTNAME.out in it
  ServerLog log;                  // ZOO_LOG4J_PROP
  std::string log_problem;        // what of it means nothing here, or empty
  std::vector<std::string> args;  // the verb and what follows
  std::map<std::string, std::string, std::less<>> variables;  // the environment after the .env files
  std::string variable(std::string_view name) const;          // "" when unset
};
// Reads bin/zkEnv.sh, conf/zookeeper-env.sh and conf/java.env, as the script does (they are run by a shell). The
// configuration itself need not exist.
ZkScriptEnv zk_script_env(const Invocation& invocation);

// What these files say to clients goes into this process's environment, where their settings are looked for.
void export_client_flags(const ZkScriptEnv& env);

// "LEVEL[,APPENDER...]", as releases up to 3.7 took it; file: where ROLLINGFILE writes. What is wrong with it, or
// empty.
std::string parse_log4j_prop(std::string_view text, const std::string& file, ServerLog& log);

// A key of zoo.cfg as the server reads it, empty when it is not there. The script greps for "key=", and would put the
// pid file of `dataDir : /data` into the root directory.
std::string config_value(std::string_view text, const std::string& key);

}  // namespace kz::cmd
