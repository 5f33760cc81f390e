// The verbs of a secure cluster, and the client files that they keep next to cluster.toml: client.properties, which has
// the administrator's password, and cluster-ca.pem for clients that do not read properties files.
#pragma once
#include <string>

#include "cmd/deploy/verb.h"

namespace kz::deploy {

// `certs status|renew|rotate-ca`
Fallible<int> run_certs(const VerbCall& call);
// `client-config [FILE]`
Fallible<int> run_client_config(const VerbCall& call);

// Returns " --command-config FILE" for a secure cluster, and otherwise an empty string.
std::string client_file_option(const VerbCall& call, const ClusterSpec& spec);

// The last step of `apply`. Creates the administrator if it is missing, and writes the client files if they are missing
// or outdated. Does nothing unless the cluster is secure. The hosts must be locked.
Fallible<void> provide_client_access(const VerbCall& call, Deployment& deployment);

}  // namespace kz::deploy
