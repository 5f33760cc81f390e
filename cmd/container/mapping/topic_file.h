// Parses the file of `cub ensure-topic`, which is YAML in block style:
//   topics:
//     - name: orders
//       partitions: 3
//       replicationFactor: 1
//       config:
//         cleanup.policy: compact
// Source: TopicSpec.java of confluentinc/common-docker. A pure function.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "core/admin/topics.h"
#include "core/base/failure.h"

namespace kz::cmd::container {

// Other YAML syntax is an error, which starts with the line number.
Fallible<std::vector<admin::NewTopic>> parse_topic_file(std::string_view text);

}  // namespace kz::cmd::container
