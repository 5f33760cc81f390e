// Converts the text of cluster.toml to a ClusterSpec. docs/reference/cluster-toml.md describes the format.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "cmd/deploy/model/spec.h"
#include "core/base/failure.h"

namespace kz::deploy {

// Where the text of a spec comes from. Paths on the operator's machine (`kz`, and the directories of local hosts) may
// be relative to `directory` or start with "~/".
struct SpecOrigin {
  std::string file = "cluster.toml";  // for messages
  std::string directory = "/";        // absolute
  std::string home{};                 // absolute; empty if it is unknown
};

// Applies the defaults to each host. A failure has one line for each error, as "FILE:LINE: MESSAGE". The checks that
// compare hosts are left to check_spec().
Fallible<ClusterSpec> parse_spec(std::string_view text, const SpecOrigin& origin = {});

// The names of all keys other than the servers' own, such as "name", "ssh.user" and "hosts.NAME.rack".
std::vector<std::string> spec_keys();

}  // namespace kz::deploy
