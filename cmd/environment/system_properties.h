// Computes the Java system properties that the Apache program would see in this environment. These are the -D options
// in every variable that its script or the JVM reads, in order of precedence, including @argument files and
// -XX:VMOptionsFile.
// Source: kafka-run-class.sh, kafka-server-start.sh @ 3.4.0; zkServer.sh, zkCli.sh @ 3.8.0; the java(1) manual.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/zk/config/jvm_flags.h"

namespace kz::cmd {

// The script that would start the JVM.
enum class Launcher : uint8_t {
  kKafkaServer,      // kafka-server-start.sh, zookeeper-server-start.sh
  kKafkaTool,        // Kafka's other scripts
  kZooKeeperServer,  // zkServer.sh start
  kZooKeeperTool,    // zkCli.sh, zkServer.sh status
};

// The variables that the JVM itself reads, whichever script starts it.
inline constexpr const char* kJvmVariables[] = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"};

// The property that names the JAAS file. load_system_properties resolves its value to a plain path.
inline constexpr const char* kJaasFileProperty = "java.security.auth.login.config";

// The value of an environment variable; empty if it is not set.
using VariableLookup = std::function<std::string(const char* name)>;
std::string process_variable(const char* name);

// The variables that hold JVM options, in the order in which the JVM sees them.
std::vector<const char*> jvm_option_variables(Launcher launcher);

// Returns all JVM options, in the order in which the JVM sees them. The error is one line: a file cannot be read.
Fallible<std::vector<std::string>> load_jvm_options(Launcher launcher, const VariableLookup& variable);

// Also applies the TLS and Kerberos properties (javax.net.ssl.trustStore, ...) and the allowed OAuth URLs to the whole
// process. The error is one line: a file cannot be read, or an option restricts the JVM in a way that kz cannot honor.
Fallible<zk::SystemProperties> load_system_properties(Launcher launcher,
                                                      const VariableLookup& variable = process_variable);

}  // namespace kz::cmd
