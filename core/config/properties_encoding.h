// Decodes a properties file as Apache's servers and tools do: Properties.load(InputStream) reads ISO-8859-1. Editors
// write UTF-8, so Java's text differs from the typed one wherever that is not ASCII. Passwords, principals and group
// ids must be Java's. A path is the typed one, unless only Java's spelling of it exists.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/text/properties.h"

namespace kz::config {

// Returns the path without symbolic links, or nullopt if it does not exist.
using RealPath = std::function<std::optional<std::string>(const std::string&)>;

struct DecodedProperties {
  std::vector<Property> properties;   // in UTF-8
  std::vector<std::string> warnings;  // of values that are not the typed text; they do not quote the value
};

// Fails for a syntax error, and if both spellings of a path exist. Errors and warnings start with "FILE:LINE: ".
Fallible<DecodedProperties> decode_properties(const std::string& file, std::string_view bytes,
                                              const RealPath& real_path);

}  // namespace kz::config
