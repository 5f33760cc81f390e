// Dynamic shell completion of option values and arguments. Topic names, group ids, broker ids and znodes are fetched
// from the cluster if it responds within a second.
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command.h"

namespace kz::cmd {

// Returns the candidates for the last element of `words`, which may be empty. `words` is the command name followed by
// its arguments, all without the shell's quoting. For --option=VALUE, the candidates are those for the value.
std::vector<std::string> complete_word(std::vector<std::string> words);
// Whether the option takes a number or a value that complete_word can complete. The shell should not offer file names
// for such an option.
bool takes_no_file(const Command& command, const Option& option);
// Whether the last word is the value of an option, in which case the shell must not offer option names.
bool is_option_value(std::vector<std::string> words);

// `kz completion` prints the script that connects a shell to the functions above.
extern const Command kCompletionCommand;

}  // namespace kz::cmd
