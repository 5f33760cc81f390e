// Hints for failed requests: the Kafka version that an API needs, the ACL that is missing, or how to list what exists.
#pragma once
#include <string>
#include <string_view>

#include "core/admin/error.h"

namespace kz::cmd {

inline constexpr const char* kListTopicsHint = "`kz topics list` lists the existing topics";
inline constexpr const char* kListGroupsHint = "`kz consumer-groups list` lists the existing groups";

// Returns the hint for this error, or "" if there is none.
std::string error_hint(const admin::AdminError& error);
// Returns the remedy for a request that the brokers reject because of a common mistake, or "".
std::string mistake_hint(kafka::ErrorCode error);
// For `kz topics --create` with a name that is taken.
std::string existing_topic_hint(bool marked_for_deletion);
// Names the Kafka version that introduced the unsupported API. Returns "" for other errors.
std::string release_hint(const admin::AdminError& error);

}  // namespace kz::cmd
