// The control channel through which commands such as `kz dev stop 2` reach a running `kz dev`. It is a Unix socket in
// the data directory, accessible only to the owner.
// Each connection carries one request: a line of text. The response is '+' (success) or '-' (error),
// followed by text until the connection closes.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "core/base/failure.h"
#include "core/base/file_descriptor.h"

namespace kz::cmd {

// The response text, or a one-line error message for the user.
using DevResponse = Fallible<std::string>;

class DevControl {
 public:
  // Call it once, on any thread. It may outlive the DevControl.
  using Respond = std::function<void(const DevResponse&)>;
  struct Request {
    std::string line;
    Respond respond;
    std::function<bool()> client_gone;  // callable on any thread, until `respond` is called
  };
  using Handler = std::function<void(const Request&)>;

  // The caller must hold the directory lock, so an existing socket file is stale and is replaced. The handler runs on a
  // dedicated thread, and must not block. On failure, Error::detail is the errno.
  static Result<std::unique_ptr<DevControl>> listen(const std::string& directory, Handler handler);
  ~DevControl();
  DevControl(const DevControl&) = delete;
  DevControl& operator=(const DevControl&) = delete;

 private:
  DevControl(std::string directory, FileDescriptor socket, Handler handler);
  void serve();
  void handle_client(int client);

  const std::string directory_;
  const FileDescriptor socket_;
  const Handler handler_;
  std::thread thread_;
};

// Sends a request and waits for the response. Returns nullopt if no kz dev is running in this directory.
std::optional<DevResponse> send_dev_request(const std::string& directory, const std::string& request);

}  // namespace kz::cmd
