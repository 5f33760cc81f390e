#include "cmd/dev/ephemeral.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <thread>

#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "cmd/process/standard_streams.h"
#include "storage/fs.h"

namespace kz::dev {

Fallible<void> stop_when_input_closes() {
  struct stat input{};
  const bool is_pipe = ::fstat(STDIN_FILENO, &input) == 0 && (S_ISFIFO(input.st_mode) || S_ISSOCK(input.st_mode));
  if (!is_pipe && ::isatty(STDIN_FILENO) == 0) {
    return failure("--ephemeral runs until its standard input closes, but that is not a pipe",
                   "give it a pipe, and keep the other end open");
  }

  std::thread([] {
    char ignored[256];
    while (cmd::read_standard_input(ignored).value_or(0) > 0) continue;
    cmd::request_stop();
  }).detach();
  return {};
}

Fallible<std::string> EphemeralDirectory::create() {
  // log.dirs is a list, so a path with a comma cannot be used.
  const char* const variable = std::getenv("TMPDIR");
  const bool usable = variable != nullptr && variable[0] == '/' && !std::string_view(variable).contains(',');
  const std::string parent = usable ? variable : "/tmp";

  std::string path = parent + "/kz-dev-XXXXXX";
  if (::mkdtemp(path.data()) == nullptr) {
    return failure("cannot create a directory in " + parent, Error{Errc::kIo, "mkdtemp", errno},
                   "set TMPDIR to a writable directory");
  }
  return path_ = path;
}

EphemeralDirectory::~EphemeralDirectory() {
  if (path_.empty()) return;
  cmd::stop_logging();  // a queued line would create the log file again
  if (const auto removed = with_context(storage::posix_fs().remove_tree(path_), "cannot delete " + path_); !removed)
    fmt::print(stderr, "kz dev: {}\n", removed.error());
}

}  // namespace kz::dev
