// Inspects, creates and deletes the data directories of a server. The server's user controls their content, so root
// changes it only with that user's permissions.
#pragma once
#include <string>

#include "cmd/deploy/model/facts.h"
#include "cmd/deploy/system/account.h"
#include "core/base/failure.h"

namespace kz::deploy {

// Returns the path itself or its nearest ancestor that exists.
std::string nearest_existing_path(std::string path);
// Whether this process, or the account if it runs as root, has the access (R_OK, W_OK, X_OK) to the path.
bool account_can_access(const Account& account, const std::string& path, int access_mode);
// Returns a part of the path that the account can replace, for example by a symbolic link, or "" if there is none.
std::string replaceable_part(const std::string& path, const Account& account);

// With `thorough`, `writable` also covers the files in the directory, which takes a while if there are many.
DataDirFacts inspect_data_directory(const std::string& path, Role role, const Account& account, bool thorough);
// Sets `fsync_ms` to the time of the fastest of a few small durable writes on the directory's file system.
void measure_fsync(const Account& account, DataDirFacts& facts);

// Returns the deploy-id in each of the directory's owner files, by the name of the cluster.
Settings read_owners(const std::string& path);

// Creates the directory for the account, or gives it an empty one. Returns false if it already was usable.
Fallible<bool> provide_data_directory(const std::string& path, const Account& account);
// Fails if myid exists with another id. Returns false if it exists.
Fallible<bool> provide_myid(const std::string& data_dir, int32_t id, const Account& account);

// Deletes the files whose names are those of Kafka or ZooKeeper, and each directory that this leaves empty. Returns
// false if there were none.
Fallible<bool> delete_server_data(const std::string& path, Role role, const Account& account);

}  // namespace kz::deploy
