// config.providers of brokers and clients: the three that come with Kafka read properties files, the files of a
// directory, and the environment. Source: KIP-421, KIP-632, KIP-887, KIP-993.
#pragma once
#include <expected>
#include <map>
#include <string>

namespace kz::cmd {

// Replaces the variables of the providers that are named, and takes the keys config.providers* out. One that has no
// value is an error, where Apache's goes on with its text for a password. The error is one line, without secrets.
std::expected<void, std::string> resolve_variables(std::map<std::string, std::string>& properties);

}  // namespace kz::cmd
