// The certificates and the SCRAM user of `kz dev --secure`. They are in the folder security/ of the data directory. The
// CA and the password last as long as the data, so that copies of the client settings stay valid.
#pragma once
#include <string>

#include "cmd/dev/cluster/options.h"

namespace kz::dev {

struct DevSecurity {
  std::string ca_pem;
  config::ConfigMap broker;            // for the listener and for connections between brokers
  config::ConfigMap java, librdkafka;  // for clients; they contain the CA instead of naming its file
  std::string java_file;               // the path of client.properties
};

// Writes the files, and stores the user in the running ZooKeeper at `zookeeper`. Blocks.
Fallible<DevSecurity> set_up_security(const DevOptions& options, const std::string& bootstrap_servers,
                                      const std::string& zookeeper);

}  // namespace kz::dev
