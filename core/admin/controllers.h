// How KRaft's controllers tell of each other: they know no Metadata, but DescribeCluster (KIP-919).
#pragma once
#include "core/admin/admin_calls.h"

namespace kz::client {

// Answered with a kafka::MetadataResponse whose brokers are the controllers; a broker's answer is kUnsupportedVersion.
AnyRequest controllers_request();

}  // namespace kz::client
