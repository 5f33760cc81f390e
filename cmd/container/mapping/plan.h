// Plan: the configuration of a container's servers, with the source of each value.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kz::cmd::container {

enum class Role : uint8_t { kKafka, kZooKeeper, kUi, kAll };

// Confluent's names, which Testcontainers and people's start scripts rely on. See Host::generated_path().
inline constexpr const char* kBrokerFile = "kafka.properties";
inline constexpr const char* kZooKeeperFile = "zookeeper.properties";

// The keys of ServerPlan::launch.
inline constexpr const char* kLogLevels = "log.levels";            // the value of KZ_LOG_LEVEL
inline constexpr const char* kJvmFlags = "jvm.flags";              // -D options
inline constexpr const char* kClusterId = "cluster.id";            // for kafka-storage format
inline constexpr const char* kTopicPrefix = "topic.";              // + name = partitions:replicas[:cleanup.policy]
inline constexpr const char* kScramPrefix = "scram.password.";     // + user name
inline constexpr const char* kUsersSource = "users.source";        // present if a listener uses SASL
inline constexpr const char* kUsersToReplace = "users.reset";      // a list of user names
inline constexpr const char* kMyId = "myid";                       // to be written to dataDir
inline constexpr const char* kMountedFile = "config.file";         // the server runs on this file instead
inline constexpr const char* kClientAddress = "client.address";    // host:port, for the health check
inline constexpr const char* kClientUsesTls = "client.uses.tls";   // present if that port requires TLS
inline constexpr const char* kConsoleUser = "login.user";          // the console's administrator
inline constexpr const char* kConsolePassword = "login.password";  // if empty, a random one is generated

// The value of kUsersSource for a broker whose variables may differ from those of the others.
inline constexpr const char* kOwnUsers = "broker";

// The source of a value that nobody set.
inline constexpr const char* kDefaultSource = "default";

struct Setting {
  std::string value;
  std::string source;  // a variable's name, FILE:LINE, kDefaultSource, or how the value was derived
};
using Settings = std::map<std::string, Setting>;

struct ServerPlan {
  Settings config;  // the configuration file; for the console, the options of `kz ui`
  Settings launch;  // what the start needs besides that file
};

struct Plan {
  std::optional<ServerPlan> broker, zookeeper, console;
  std::map<std::string, std::string> files;  // further files to write, by path; they contain secrets
  std::vector<std::string> notes, warnings;
  std::vector<std::string> errors;  // if there is one, nothing may be started
  std::string remedy;               // lines to copy into a compose file, printed after the errors
};

// Returns a properties file that parse_properties() reads back exactly, if the settings are UTF-8.
std::string properties_text(const Settings& settings);
// Returns one line per key for people, with its source and without secrets.
std::string describe_settings(const Settings& settings);

// Splits at any of the separators and trims each item. Empty items are dropped.
std::vector<std::string> split_list(std::string_view text, std::string_view separators);
// Whether the name matches one of the shell patterns, which are separated by spaces.
bool matches_any(const std::string& name, const char* patterns);
// Parses a decimal number from 0 to 2^31 - 1.
std::optional<int32_t> parse_count(std::string_view text);

}  // namespace kz::cmd::container
