// Parses Java system properties from JVM options, and expands ${name} references to them.
// Source: the java(1) manual (JDK_JAVA_OPTIONS, argument files); sun.security.util.PropertyExpander (OpenJDK 17).
// Pure functions.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"

namespace kz::zk {

using SystemProperties = std::map<std::string, std::string>;

enum class OptionSyntax : uint8_t {
  kShellWords,    // a variable that a script expands, such as KAFKA_OPTS: quotes are ordinary characters
  kQuoted,        // a variable that the JVM reads, such as JAVA_TOOL_OPTIONS: quotes group and are removed
  kArgumentFile,  // @file: like kQuoted, with # comments and with backslash escapes inside quotes
};

std::vector<std::string> split_jvm_options(std::string_view text, OptionSyntax syntax);

// The -Dname=value and -Dname options; a later one overrides an earlier one. Other options are skipped.
SystemProperties jvm_properties(const std::vector<std::string>& options);

// The inverse of jvm_properties(): formats -D options in the kQuoted syntax.
std::string to_jvm_flags(const SystemProperties& properties);

// Replaces each ${name} with that property and ${/} with a slash. The error is the name of a property that is not set.
// Expansion stops as soon as the result is longer than `size_max` bytes, and the caller must then discard it.
Fallible<std::string> expand_properties(std::string_view text, const SystemProperties& properties,
                                        size_t size_max = SIZE_MAX);

}  // namespace kz::zk
