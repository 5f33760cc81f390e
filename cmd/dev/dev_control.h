// How `kz dev stop 2` reaches the `kz dev` that runs: a Unix socket in its data directory, for the directory's owner
// alone. One request a connection: a line of words; the answer is '+' or '-' (refused) and text, up to the end.
#pragma once
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/base/result.h"

namespace kz::cmd {

// An error is one line for the user.
using DevAnswer = std::expected<std::string, std::string>;

class DevControl {
 public:
  // Nothing: the answer is that all has ended, and comes when this goes.
  using Handler = std::function<std::optional<DevAnswer>(const std::vector<std::string>& words)>;

  // The directory is locked by the caller: a socket that lies there already is a dead one's. The handler runs on a
  // thread of this, one request at a time, and may block. Errors: detail is the errno.
  static Result<std::unique_ptr<DevControl>> listen(const std::string& directory, Handler handler);
  ~DevControl();
  // The last request has been handled when this returns; later ones are not heard.
  void close();
  DevControl(const DevControl&) = delete;
  DevControl& operator=(const DevControl&) = delete;

 private:
  DevControl(std::string directory, int socket, Handler handler);
  void serve();
  void answer(int client);

  const std::string directory_;
  const int socket_;
  const Handler handler_;
  std::vector<int> waiting_;  // those who asked for the end
  std::thread thread_;
};

// Nothing: no kz dev runs on this directory.
std::optional<DevAnswer> ask_dev(const std::string& directory, const std::vector<std::string>& words);

}  // namespace kz::cmd
