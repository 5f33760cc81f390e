// Parses java.util.Properties files: server.properties, zoo.cfg, meta.properties and --command-config files.
// Grammar: Properties.load (Java SE documentation): comments # and !, separators = : or white space, \ continuation,
// \uXXXX and \n \t \r \f escapes. The text is UTF-8; core/config/properties_encoding.h decodes a file.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace kz {

struct Property {
  std::string key;
  std::string value;
  int line = 0;  // 1-based, where the logical line starts
};

// All assignments in file order (duplicates kept; the last wins). An error's detail is the line number.
Result<std::vector<Property>> parse_properties(std::string_view text);

// Keeps only the last assignment of each key. Overridden assignments have no effect, even if their values are invalid.
std::vector<Property> last_assignments(std::vector<Property> properties);

// Last assignment wins.
std::map<std::string, std::string> to_map(const std::vector<Property>& properties);

}  // namespace kz
