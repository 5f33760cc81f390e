// Converts user names and client ids to and from the URL-encoded form that znodes use. Source: Sanitizer.java @ 3.4.0.
#pragma once
#include <string>
#include <string_view>

#include "core/text/url_encoding.h"

namespace kz::broker {

inline std::string znode_name(std::string_view name) { return url_encode(name); }
inline std::string name_of_znode(std::string_view text) { return url_decode(text); }

}  // namespace kz::broker
