#include "cmd/process/process_title.h"

#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <vector>

namespace kz::cmd {
namespace {

char* args_begin = nullptr;  // of the arguments; the environment's strings follow the last one
char* args_end = nullptr;

}  // namespace

void keep_arguments(int argc, char** argv) {
  if (argc == 0) return;
  args_begin = argv[0];
  args_end = argv[argc - 1] + std::strlen(argv[argc - 1]);
}

// Linux shows the environment's room too once the last argument's end is no NUL (proc_pid_cmdline, setproctitle).
void add_to_title(std::string_view words) {
  if (args_begin == nullptr) return;
  static std::vector<std::string> kept;
  static std::vector<char*> moved;
  if (moved.empty()) {
    for (char** variable = environ; *variable != nullptr; ++variable) kept.emplace_back(*variable);
    for (std::string& variable : kept) moved.push_back(variable.data());
    moved.push_back(nullptr);
  }
  char* end = args_end + 1;
  for (char** variable = environ; *variable != nullptr && *variable == end; ++variable)
    end += std::strlen(*variable) + 1;
  environ = moved.data();
  std::replace(args_begin, args_end, '\0', ' ');
  const size_t room = static_cast<size_t>(end - args_end) - 1;
  const size_t length = std::min(room, words.size());
  std::memset(args_end, 0, room);
  std::memcpy(args_end, words.data(), length);
}

void set_title(std::string_view words) {
  if (args_begin == nullptr) return;
  add_to_title("");
  std::memset(args_begin, 0, static_cast<size_t>(args_end - args_begin));
  // Longer than the arguments: the kernel goes on to the next NUL, where the environment was.
  const auto arguments = static_cast<size_t>(args_end - args_begin);
  const size_t here = std::min(arguments, words.size());
  std::memcpy(args_begin, words.data(), here);
  if (words.size() > here) add_to_title(words.substr(here));
}

}  // namespace kz::cmd
