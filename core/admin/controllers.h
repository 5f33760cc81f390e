// Discovery of KRaft controllers. They do not serve Metadata, so DescribeCluster is used instead (KIP-919).
#pragma once
#include "core/admin/admin_calls.h"

namespace kz::admin {

// The response is decoded into a kafka::MetadataResponse that lists the controllers as its brokers. Decoding fails with
// kUnsupportedVersion if the peer is a broker.
AnyRequest controllers_request();

}  // namespace kz::admin
