// The handlers for topics, configurations, records and groups. docs/reference/openapi.yaml describes each.
#pragma once

#include "cmd/ui/api/common/call.h"

namespace kz::cmd::ui {

Response get_topics(Call& call);
Response get_topic(Call& call);
Response create_topic(Call& call);
Response delete_topics(Call& call);
Response add_partitions(Call& call);
Response delete_records(Call& call);

// For the route's topic or broker.
Response get_config(Call& call);
Response change_config(Call& call);

Response get_records(Call& call);
Response get_record(Call& call);
Response search_records(Call& call);
Response tail_records(Call& call);
Response download_records(Call& call);
Response produce_records(Call& call);

Response get_groups(Call& call);
Response get_group(Call& call);
Response get_topic_groups(Call& call);
Response reset_offsets(Call& call);
Response delete_groups(Call& call);

}  // namespace kz::cmd::ui
