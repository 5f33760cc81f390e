// A blocking form of admin::send_to_leaders() for commands that still build their own requests. New code adds an
// operation to core/admin instead.
#pragma once
#include <utility>
#include <vector>

#include "cmd/kafka/common/tool.h"
#include "core/admin/leaders.h"

namespace kz::cmd {

using admin::ByPartition;
using admin::topic_entry;

// `add` and `read` run on the reactor while the calling thread waits.
template <class Value, class Req, class Resp, class Add, class Read>
ByPartition<Value> ask_leaders(AdminSession& session, const char* name, int16_t min_version,
                               std::vector<TopicPartition> partitions, Add add, Read read) {
  return session.run([&](admin::Client& client) {
    admin::LeaderSearch search(client, std::move(partitions), {});
    return admin::send_to_leaders<Value, Req, Resp>(client, name, min_version, std::move(search), add, read);
  });
}

}  // namespace kz::cmd
