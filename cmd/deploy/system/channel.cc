#include "cmd/deploy/system/channel.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <cerrno>
#include <climits>

#include "core/base/result.h"

namespace kz::deploy {
namespace {

// Returns false on timeout.
bool wait_for_events(int fd, short events, std::chrono::milliseconds timeout) {
  pollfd watched{fd, events, 0};
  int ready = 0;
  while ((ready = ::poll(&watched, 1, static_cast<int>(timeout.count()))) < 0 && errno == EINTR) continue;
  return ready != 0;
}

}  // namespace

std::expected<void, ChannelError> Channel::fill(std::chrono::milliseconds timeout) {
  if (!wait_for_events(input_.get(), POLLIN, timeout)) return std::unexpected(ChannelError::kTimeout);
  std::array<char, 65536> bytes;
  const ssize_t count = ::read(input_.get(), bytes.data(), bytes.size());
  if (count > 0) {
    buffer_.append(bytes.data(), static_cast<size_t>(count));
  } else if (count == 0 || (errno != EINTR && errno != EAGAIN)) {
    return std::unexpected(ChannelError::kClosed);
  }
  return {};
}

std::expected<std::string, ChannelError> Channel::read_line(std::chrono::milliseconds timeout) {
  size_t end = 0;
  while ((end = buffer_.find('\n', searched_bytes_)) == std::string::npos) {
    searched_bytes_ = buffer_.size();
    if (buffer_.size() > line_bytes_max_) return std::unexpected(ChannelError::kTooLong);
    KZ_RETURN_IF_ERROR(fill(timeout));
  }
  std::string line = buffer_.substr(0, end);
  buffer_.erase(0, end + 1);
  searched_bytes_ = 0;
  return line;
}

std::expected<std::string, ChannelError> Channel::read_bytes(size_t count, std::chrono::milliseconds timeout) {
  while (buffer_.size() < count) KZ_RETURN_IF_ERROR(fill(timeout));
  std::string bytes = std::exchange(buffer_, buffer_.substr(count));
  bytes.resize(count);
  searched_bytes_ = 0;
  return bytes;
}

std::expected<void, ChannelError> Channel::write_locked(std::string_view bytes, std::chrono::milliseconds timeout) {
  while (!bytes.empty()) {
    if (!wait_for_events(output_.get(), POLLOUT, timeout)) return std::unexpected(ChannelError::kTimeout);
    ssize_t count = ::send(output_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    // A pipe that is writable accepts PIPE_BUF bytes without blocking.
    if (count < 0 && errno == ENOTSOCK) {
      count = ::write(output_.get(), bytes.data(), std::min<size_t>(bytes.size(), PIPE_BUF));
    }
    if (count < 0 && errno != EINTR && errno != EAGAIN) return std::unexpected(ChannelError::kClosed);
    if (count > 0) bytes.remove_prefix(static_cast<size_t>(count));
  }
  return {};
}

std::expected<void, ChannelError> Channel::write(std::string_view text, std::string_view payload,
                                                 std::chrono::milliseconds timeout) {
  const std::lock_guard lock(write_mutex_);
  KZ_RETURN_IF_ERROR(write_locked(text, timeout));
  return write_locked(payload, timeout);
}

void Channel::send_keepalive() {
  const std::unique_lock lock(write_mutex_, std::try_to_lock);
  if (lock) (void)write_locked("\n", std::chrono::milliseconds(0));
}

void Channel::shut_down_output() { ::shutdown(output_.get(), SHUT_WR); }

// poll() reports POLLERR and POLLHUP without being asked for them.
bool Channel::is_output_closed() const { return wait_for_events(output_.get(), 0, std::chrono::milliseconds(0)); }

std::optional<boost::json::value> parse_message(std::string_view text) {
  boost::json::parse_options options;
  options.allow_invalid_utf8 = true;
  boost::system::error_code error;
  boost::json::value message = boost::json::parse(text, error, {}, options);
  if (error) return std::nullopt;
  return message;
}

}  // namespace kz::deploy
