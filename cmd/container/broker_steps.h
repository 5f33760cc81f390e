// The work around a broker's start. Each function runs in its own process and returns its exit status.
#pragma once
#include <string>
#include <vector>

#include "cmd/container/mapping/plan.h"

namespace kz::cmd::container {

// The log directories and the metadata directory.
std::vector<std::string> broker_directories(const Settings& config);

bool is_kraft_style(const ServerPlan& broker);
// Formats the directories of a KRaft-style node, unless they are formatted.
int format_node(const ServerPlan& broker);

// The entries of `launch` whose keys start with the prefix, without it.
Settings with_prefix(const Settings& launch, const std::string& prefix);

// Waits until `ready_url` responds, and creates the topics that do not exist. Retries while brokers are missing.
int create_topics(const ServerPlan& broker, const std::string& ready_url);

}  // namespace kz::cmd::container
