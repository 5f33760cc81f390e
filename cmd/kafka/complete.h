// What a shell offers for the word under the cursor beyond the names of commands and options: values of options, live
// ones where a cluster answers within a second.
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command.h"

namespace kz::cmd {

// words: a command's name and what was typed behind it; the last one is being typed and may be empty. Shells that break
// words at '=' and ':' are understood.
std::vector<std::string> complete_word(std::vector<std::string> words);
// Whether the option takes a number or something that complete_word knows, so that files are not to be offered beside
// it.
bool takes_no_file(const Command& command, const Option& option);
// Whether an option takes the last word, so that no other option may stand there.
bool takes_word(std::vector<std::string> words);

}  // namespace kz::cmd
