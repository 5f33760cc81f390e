// Maps the variables of ZooKeeper images to a zoo.cfg. Source: the start scripts of zookeeper 3.4 and 3.8,
// confluentinc/cp-zookeeper 7.4, bitnami/zookeeper and debezium/zookeeper 2.7.
#pragma once
#include <string>
#include <vector>

#include "cmd/container/mapping/mapper.h"

namespace kz::cmd::container {

// With `beside_console`, the admin server is off by default, because it has the console's port.
ServerPlan map_zookeeper(Mapper& mapper, bool beside_console);

}  // namespace kz::cmd::container
