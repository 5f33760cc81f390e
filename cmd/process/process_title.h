// What ps shows of a server. People and Apache's stop scripts look for brokers and ZooKeeper servers by
// `ps ax | grep java | grep kafka.Kafka`.
#pragma once
#include <string_view>

namespace kz::cmd {

// From main, first of all: where the arguments are.
void keep_arguments(int argc, char** argv);

// Adds to the arguments that others see; what does not fit into the room of arguments and environment is cut. Before
// there are threads.
void add_to_title(std::string_view words);

// Replaces all of it, of a process that was forked to do something else.
void set_title(std::string_view words);

inline constexpr std::string_view kBrokerTitle = " -- kafka.Kafka (not java)";
inline constexpr std::string_view kZooKeeperTitle = " -- org.apache.zookeeper.server.quorum.QuorumPeerMain (not java)";

}  // namespace kz::cmd
