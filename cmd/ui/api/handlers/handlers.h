// The handlers of the routes in routes.cc. docs/reference/openapi.yaml describes each.
#pragma once

#include "cmd/ui/api/common/call.h"

namespace kz::cmd::ui {

inline constexpr int64_t kThrottleMin = 1024;  // bytes per second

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

Response get_subjects(Call& call);
Response get_subject(Call& call);

Response get_groups(Call& call);
Response get_group(Call& call);
Response get_lag_history(Call& call);
Response get_topic_groups(Call& call);
Response reset_offsets(Call& call);
Response delete_offsets(Call& call);
Response delete_groups(Call& call);

Response get_session(Call& call);
Response log_in(Call& call);
Response log_out(Call& call);

Response get_clusters(Call& call);
Response get_cluster(Call& call);
Response get_status(Call& call);
Response get_findings(Call& call);
Response get_brokers(Call& call);
Response get_log_dirs(Call& call);
Response watch_throughput(Call& call);
Response get_throughput_history(Call& call);
Response watch_replicas(Call& call);
Response call_dev(Call& call);

Response get_acls(Call& call);
Response create_acls(Call& call);
Response delete_acls(Call& call);
Response get_users(Call& call);
Response set_user(Call& call);
Response delete_user(Call& call);
Response get_quotas(Call& call);
Response change_quotas(Call& call);

Response get_reassignments(Call& call);
Response propose_reassignment(Call& call);
Response start_reassignment(Call& call);
Response cancel_reassignments(Call& call);
Response clear_throttles(Call& call);
Response elect_leaders(Call& call);

Response get_stop_safety_counts(Call& call);
Response get_stop_safety(Call& call);
Response get_rebalance(Call& call);
Response start_rebalance(Call& call);
Response start_decommission(Call& call);
Response cancel_rebalance(Call& call);

Response get_transactions(Call& call);
Response get_transaction(Call& call);
Response get_hanging_transactions(Call& call);
Response abort_transaction(Call& call);

Response get_ensemble(Call& call);
Response get_znode_children(Call& call);
Response get_znode(Call& call);
Response create_znode(Call& call);
Response set_znode(Call& call);
Response delete_znode(Call& call);

}  // namespace kz::cmd::ui
