// From a command and its words to its exit status: what every way of calling a command has in common.
#pragma once
#include <string>
#include <string_view>

#include "cmd/cli/command.h"

namespace kz::cmd {

int run_command(const Invocation& invocation);

// To standard output; status 1 when it cannot be written.
int print_text(const std::string& text);

// Of a program of Apache's that runs Java classes, by script or class: why kz has none, and what to use. "" for others.
std::string_view jvm_only(std::string_view name);

}  // namespace kz::cmd
