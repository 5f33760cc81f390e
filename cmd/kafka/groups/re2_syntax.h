// The check behind --validate-regex.
#pragma once
#include <string>
#include <string_view>

#include "core/base/failure.h"

namespace kz::cmd {

// Checks the syntax of an RE2 regular expression. This is an approximation based on JavaRegex: the
// wording differs from RE2/J's, and class names and repeat counts are not checked.
Fallible<void> check_re2_syntax(std::string_view pattern);

}  // namespace kz::cmd
