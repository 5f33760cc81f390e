// Renders the commands that the errors of kz dev suggest.
#pragma once
#include <string>

#include "core/text/command_words.h"

namespace kz::dev {

// Returns `kz dev WORDS`, for the cluster in that directory.
inline std::string suggest_dev(CommandWords words, const std::string& data_dir) {
  words.insert(words.begin(), {"kz", "dev"});
  words.insert(words.end(), {"--data-dir", data_dir});
  return quoted_command(words);
}

}  // namespace kz::dev
