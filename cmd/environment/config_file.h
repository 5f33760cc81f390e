// Decodes the properties file of a server or a client on this machine. See core/config/properties_encoding.h.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/text/properties.h"

namespace kz::cmd {

// `bytes` is the content of `file`. Prints the warnings as hints. The error starts with "FILE:LINE: ".
Fallible<std::vector<Property>> decode_config_file(const std::string& file, std::string_view bytes);
// Returns a zoo.cfg value as the server parses it, or "" if the key is absent. Apache's script greps for "key="
// instead, so with `dataDir : /data` it would put the pid file in the root directory. If both spellings of a path
// exist, returns the typed one, so that a running server can be stopped.
std::string config_value(std::string_view bytes, const std::string& key);

// Words an error of FileSystem::read_file() like Apache's programs, which print the text of the errno.
std::string read_error_text(const Error& error);

// Prints a hint on standard error, unless this process has printed it. A process may read its settings several times.
void hint_once(const std::string& text);

}  // namespace kz::cmd
