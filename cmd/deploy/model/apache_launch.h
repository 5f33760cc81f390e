// ApacheLaunch: the command line and environment of one of Apache's servers.
#pragma once
#include <boost/describe.hpp>
#include <map>
#include <string>
#include <vector>

#include "cmd/deploy/model/spec.h"

namespace kz::deploy {

// Stands for a secret value in an ApacheInstall. The value itself is in the ApacheLaunch.
inline constexpr const char* kSecretOnHost = "(secret, kept on the host)";

// Read from the running process. The agent saves it on the host before it stops that process. May contain secrets.
struct ApacheLaunch {
  std::string version{};                             // of Kafka or ZooKeeper, from the jar's name; empty if unknown
  std::vector<std::string> jvm_options{};            // without the class path
  Settings overrides{};                              // a broker's --override arguments
  std::map<std::string, std::string> environment{};  // as it was before Apache's start scripts extended it
  std::string log_file{};                            // empty if the output goes only to the journal
  std::vector<std::string> kerberos_files{};         // the keytabs and ticket caches of the JAAS file; may be relative
};
BOOST_DESCRIBE_STRUCT(ApacheLaunch, (), (version, jvm_options, overrides, environment, log_file, kerberos_files))

}  // namespace kz::deploy
