// Release: everything that one server is started with. Once it is staged on a host, it never changes.
#pragma once
#include <boost/describe.hpp>
#include <cstdint>
#include <map>
#include <string>

#include "cmd/deploy/model/spec.h"

namespace kz::deploy {

struct Release {
  std::string id{};  // a hash of all other members except `revision` and `targets_id`; empty until sealed
  Role role = Role::kBroker;
  // Numbers the changes to the cluster. All releases of one `apply` have the same revision, even if it was resumed.
  int64_t revision = 0;
  std::string targets_id{};  // a hash of the releases of all servers at that revision; identifies a resumed run
  std::string binary_sha256{};
  std::string version{};                       // of the binary, for display
  std::map<std::string, std::string> files{};  // contents by name; includes config_file_name(role)
  std::string user{};
  std::string directory{};  // the working directory
  std::string unit{};       // the text of the systemd unit; empty for a daemon with a pid file
};
BOOST_DESCRIBE_STRUCT(Release, (),
                      (id, role, revision, targets_id, binary_sha256, version, files, user, directory, unit))

inline const char* config_file_name(Role role) { return role == Role::kBroker ? "server.properties" : "zoo.cfg"; }

}  // namespace kz::deploy
