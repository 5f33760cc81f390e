// Reads, writes and edits cluster.toml. docs/reference/cluster-toml.md describes the format.
#pragma once
#include <optional>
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
// The same for a text that is, or will be, the content of that file.
Fallible<ClusterSpec> parse_spec_of_file(const std::string& path, std::string_view text);
Fallible<ClusterSpec> read_spec_file(const std::string& path);

Fallible<std::string> read_spec_text(const std::string& path);
// Keeps the file's permissions, and a symbolic link to it.
Fallible<void> replace_spec_text(const std::string& path, const std::string& text);

// Formats a result of initial_spec() with comments. Values that all hosts share are written once, and defaults are
// omitted.
std::string spec_text(const ClusterSpec& spec);
// Fails if the file exists.
Fallible<void> write_spec_file(const std::string& path, const ClusterSpec& spec);

// These edits keep the comments and the layout of the text. They fail if the layout is too unusual to edit by lines.
// Sets one of the keys that kz maintains: deploy-id, cluster-id or ca-sha256. An empty value removes the key.
Fallible<std::string> with_top_level_key(std::string_view text, const std::string& key, const std::string& value);
// Appends a host that has the keys of `model`, except for its address and its ids. `destination` is [USER@]HOST.
Fallible<std::string> with_host_like(std::string_view text, const std::string& model, const std::string& destination,
                                     int32_t broker_id, int32_t zookeeper_id);
// Removes the keys of one of the host's roles, or the whole host if `role` is nullopt or is its only role.
Fallible<std::string> without_host(std::string_view text, const std::string& host, std::optional<Role> role = {});

// The same edits on a file, which is replaced by a rename.
Fallible<void> record_top_level_key(const std::string& path, const std::string& key, const std::string& value);
Fallible<void> remove_host_from_file(const std::string& path, const std::string& host, std::optional<Role> role = {});

// The names of all keys other than the servers' own, such as "name", "ssh.user" and "hosts.NAME.rack".
std::vector<std::string> spec_keys();

}  // namespace kz::deploy
