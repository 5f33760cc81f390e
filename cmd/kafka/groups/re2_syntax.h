// The check behind --validate-regex.
#pragma once
#include <string>
#include <string_view>

namespace kz::cmd {

// Returns the syntax error in an RE2 regular expression, or "". This is an approximation based on JavaRegex: the
// wording differs from RE2/J's, and class names and repeat counts are not checked.
std::string re2_problem(std::string_view pattern);

}  // namespace kz::cmd
