// Interprets the command line and the environment of Apache's Java processes. Pure functions.
// Source: kafka-server-start.sh, kafka-run-class.sh @ 3.4.0; zkServer.sh, zkEnv.sh @ 3.5.7; the java(1) manual.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/deploy/model/apache_launch.h"

namespace kz::deploy {

using Variables = std::map<std::string, std::string>;

struct ApacheCommand {
  Role role = Role::kBroker;
  std::string config{};                    // as it was given, so possibly relative; empty if there is none
  std::vector<std::string> class_path{};   // empty if it comes from the environment
  std::vector<std::string> jvm_options{};  // without the class path
  Settings overrides{};
};
// Returns nullopt unless `argv` is a JVM that runs a broker or a ZooKeeper server.
std::optional<ApacheCommand> parse_apache_command(const std::vector<std::string>& argv);

std::vector<std::string> split_class_path(std::string_view text);

// Returns the Apache release of a file name such as "kafka_2.13-2.7.1.jar" or "zookeeper-3.5.7.jar", or an empty string
// if it is not the role's main jar. Confluent's release numbers are converted to Apache's.
std::string release_of_jar(Role role, std::string_view name);

// Returns the variables with which the start script gives the same process again: those that it reads, without what it
// added itself. `scripts` is the text of the scripts and of the files that they source.
Variables script_variables(const Variables& process, std::string_view scripts);

// Whether the option configures only the JVM or log4j, so that kz does not receive it.
bool is_jvm_only_option(std::string_view option);

// Returns the JVM options that Apache's scripts take from these variables. Returns nullopt if `scripts`, as in
// script_variables(), or another variable may set a system property or an agent that kz would need, because only a
// running process shows its value.
std::optional<std::vector<std::string>> options_of_scripts(const Variables& variables, std::string_view scripts);

// Returns the variables that give kz the system properties of the process, such as its JAAS file, and its JMX exporter.
Variables replacement_variables(const ApacheLaunch& launch);

// Replaces each value that may contain a secret with kSecretOnHost.
Settings without_secrets(Settings values);
// Replaces each kSecretOnHost with the value in `saved`. Returns nullopt if one is missing there.
std::optional<Settings> with_secrets(Settings values, const Settings& saved);

}  // namespace kz::deploy
