// HttpResponseParser extracts the body of one HTTP/1.x response (RFC 9112) using Boost.Beast. The body may be delimited
// by Content-Length, by chunked encoding or by the end of the connection. It does no I/O and is not thread-safe.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/failure.h"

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

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// Whether a failure of HttpClient is about a response, which means that the server was reached. Only such a failure has
// a code: kUnauthenticated (401), kPermission (403), kNotFound (404), kUnavailable (502 to 504), kRejected (another
// status), kTooLarge or kMalformed.
bool is_response_error(const Failure& error);

}  // namespace kz::net
