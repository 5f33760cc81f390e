// HttpResponseParser extracts the body of one HTTP/1.x response (RFC 9112) using Boost.Beast. The body may be delimited
// by Content-Length, by chunked encoding or by the end of the connection. It does no I/O and is not thread-safe.
#pragma once
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace kz::net {

class HttpResponseParser {
 public:
  // The body if the status is 200, and otherwise a one-line error message.
  using ParseResult = std::expected<std::string, std::string>;
  static constexpr size_t kBodyMax = 1 << 20;  // bytes

  explicit HttpResponseParser(size_t body_max = kBodyMax);
  ~HttpResponseParser();
  // Returns nullopt if more bytes are needed. After an outcome is returned, do not call feed() or finish() again.
  std::optional<ParseResult> feed(std::string_view bytes);
  // Call when the connection has been closed.
  ParseResult finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// The error for a response whose status is not 200.
std::string http_status_error(unsigned status);
// Whether an error is about a response, which means that the server was reached.
bool is_response_error(std::string_view error);

}  // namespace kz::net
