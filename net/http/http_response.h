// HttpResponseParser: the body of one HTTP/1.x response (RFC 9112) from the bytes of a connection, whether it is framed
// by Content-Length, by chunks or by the end of the connection. No I/O; one thread at a time.
#pragma once
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace kz::net {

class HttpResponseParser {
 public:
  // The body if the status is 200, else one line for people.
  using Outcome = std::expected<std::string, std::string>;
  static constexpr size_t kBodyMax = 1 << 20;  // bytes

  HttpResponseParser();
  ~HttpResponseParser();
  // Null: more bytes are needed. After an outcome, neither function may be called again.
  std::optional<Outcome> feed(std::string_view bytes);
  // The connection has ended.
  Outcome finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace kz::net
