// Recognizes text that was damaged on its way from a web page or a Chinese keyboard. Apache accepts most of it with
// another meaning, so callers warn, or explain an error that they report anyway. Pure functions. Each *_advice function
// returns the cause and the remedy, or "" if it finds nothing. The result never quotes a secret.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace kz {

bool is_ascii(std::string_view text);
// Replaces dashes, curly quotes, unusual spaces and full-width characters with ASCII, and drops invisible characters.
std::string without_lookalikes(std::string_view text);
// Describes the first such character: "character 3 is an en dash (U+2013); replace it with '-'".
std::string lookalike_advice(std::string_view text);

// Matches substrings of the key, so that misspelled and unknown keys are covered too.
bool is_secret_key(std::string_view key);

// For a value that is not a secret. Text in another script, and the inner characters of a path, are accepted.
std::string value_advice(std::string_view value);
// For a login module and its options. Quoted values, such as a password, are not examined.
std::string jaas_advice(std::string_view text);
// For one assignment of a properties file. The result follows "FILE:LINE: ".
std::string property_advice(std::string_view key, std::string_view value);
// For a ZooKeeper connect string whose chroot is not at the end.
std::string chroot_advice(std::string_view connect);

// Returns the candidate that differs from an unknown key only in case and in at most two edits, or "".
std::string similar_key(std::string_view key, const std::vector<std::string>& candidates);

}  // namespace kz
