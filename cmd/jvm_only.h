// Apache programs that kz does not implement, because they run Java classes or require KRaft.
#pragma once
#include <string_view>

namespace kz::cmd {

// For such a script or class, explains why and what to use instead. Returns "" for any other name.
std::string_view unsupported_program_reason(std::string_view name);

}  // namespace kz::cmd
