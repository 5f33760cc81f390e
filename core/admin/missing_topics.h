// Creates the topics that a server's settings list, some of which may exist. Implemented in topics.cc.
#pragma once
#include <vector>

#include "core/admin/topics.h"

namespace kz::admin {

// Returns for each topic whether it is new, or its own error. Many topics share a request. If a request fails as a
// whole, the later topics are not sent and get its error. Of two topics with the same name, the first is created.
Task<std::vector<AdminResult<bool>>> create_missing_topics(Client& client, std::vector<NewTopic> topics);

}  // namespace kz::admin
