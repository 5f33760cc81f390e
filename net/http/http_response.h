// HttpResponseParser extracts the body of one HTTP/1.x response (RFC 9112) using Boost.Beast. The body may be delimited
// by Content-Length, by chunked encoding or by the end of the connection. It does no I/O and is not thread-safe.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/failure.h"
#include "core/base/time.h"

namespace kz::net {

class HttpResponseParser {
 public:
  static constexpr size_t kBodyMax = 1 << 20;  // bytes

  explicit HttpResponseParser(size_t body_max = kBodyMax);
  ~HttpResponseParser();
  // Returns nullopt if more bytes are needed. After an outcome is returned, do not call feed() or finish() again.
  std::optional<Fallible<std::string>> feed(std::string_view bytes);
  // Call when the connection has been closed.
  Fallible<std::string> finish();
  unsigned status() const;       // 0 until the header is complete
  std::string location() const;  // the Location header; empty if there is none
  // The delay that the header Retry-After asks for, as seconds or as a date; zero if there is none. At most an hour.
  Duration retry_after(int64_t now_wall_ms) const;
  // The reason in the JSON body of an error response, as the server wrote it; empty if there is none.
  std::string error_reason() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// Whether a failure of HttpClient is about a response, which means that the server was reached. Only such a failure has
// a code: kUnauthenticated (401), kPermission (403), kNotFound (404), kUnavailable (408, 429, 502 to 504), kRejected
// (another status), kTooLarge or kMalformed.
bool is_response_error(const Failure& error);

}  // namespace kz::net
