// Sets the command line that ps shows for a server. Operators and Apache's stop scripts find servers with commands such
// as `ps ax | grep java | grep kafka.Kafka`.
#pragma once
#include <string_view>

namespace kz::cmd {

// Records the location of argv. Call this first in main().
void save_argv_location(int argc, char** argv);

// Appends to the visible command line. The text is truncated to the space that argv and the environment occupied. Call
// this before starting threads.
void add_to_title(std::string_view words);

// Replaces the whole visible command line, for a forked helper process.
void set_title(std::string_view words);

inline constexpr std::string_view kBrokerTitle = " -- kafka.Kafka (not java)";
inline constexpr std::string_view kZooKeeperTitle = " -- org.apache.zookeeper.server.quorum.QuorumPeerMain (not java)";

}  // namespace kz::cmd
