// Reads and writes the file cluster.toml.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "cmd/deploy/spec_reader.h"

namespace kz::deploy {

// Calls parse_spec() for a text that is, or will be, the content of that file.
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

// The edits of spec_edits.h on a file, which is replaced by a rename.
Fallible<void> record_top_level_key(const std::string& path, const std::string& key, const std::string& value);
Fallible<void> remove_host_from_file(const std::string& path, const std::string& host, std::optional<Role> role = {});

}  // namespace kz::deploy
