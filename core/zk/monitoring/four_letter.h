// Builds the responses to four-letter words. Source: FourLetterCommands, server/command/*Command @ 3.8.0.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/zk/monitoring/server_info.h"

namespace kz::zk {

// Returns the known word that equals `text`, or an empty string.
std::string_view four_letter_word(std::string_view text);
// Parses the argument of stmk, a big-endian int64. Returns nullopt if `args` is too short.
std::optional<int64_t> trace_mask_of(std::string_view args);
// Checks 4lw.commands.whitelist. "*" enables all words, and read-only mode enables isro.
bool four_letter_enabled(std::string_view word, const ZooConfig& config);

// The parts of ServerInfo that the caller must collect for the response to `word`.
// A word that is not enabled needs nothing.
InfoNeeds four_letter_needs(std::string_view word, const ZooConfig& config);

// Returns the response text, or Apache's whitelist message for a disabled word. The caller performs crst and srst.
std::string four_letter_response(std::string_view word, const ServerInfo& info);

}  // namespace kz::zk
