// Translates a java.util.regex pattern into Boost.Regex's Perl syntax, over code points. Source: the documentation of
// java.util.regex.Pattern (Java 17). Performs no I/O.
#pragma once
#include <string>
#include <string_view>

#include "core/base/failure.h"

namespace kz {

// The result is for the options no_mod_m and no_mod_s. The error names a construct that Java does not have or that
// cannot be given Java's meaning: && and nested classes, Unicode scripts and blocks, flags other than i, m and s.
Fallible<std::u32string> translate_java_regex(std::string_view pattern);

}  // namespace kz
