// Implements config.providers for brokers and clients. Kafka's three built-in providers read properties files, the
// files in a directory, and environment variables. Source: KIP-421, KIP-632, KIP-887, KIP-993.
#pragma once
#include <map>
#include <string>

#include "core/base/failure.h"

namespace kz::cmd {

// Substitutes the ${provider:path:key} variables of the configured providers and removes the config.providers* keys. An
// unresolved variable is an error, whereas Apache Kafka would use the literal text, even as a password. The error is
// one line and contains no secrets.
Fallible<void> resolve_variables(std::map<std::string, std::string>& properties);

}  // namespace kz::cmd
