// Tests the ways to delimit an HTTP/1.1 response (RFC 9112, section 6), with fragmented and unfragmented input.
#include "net/http/http_response.h"

#include <doctest/doctest.h>

namespace kz::net {

TEST_CASE("an HTTP response is complete by its length, its last chunk or the end of the connection") {
  for (const size_t step : {1u, 1000u}) {
    const auto parse = [step](std::string_view bytes, bool closed) -> std::string {
      HttpResponseParser parser;
      std::optional<Fallible<std::string>> outcome;
      for (size_t at = 0; at < bytes.size() && !outcome; at += step) outcome = parser.feed(bytes.substr(at, step));
      if (!outcome && closed) outcome = parser.finish();
      return !outcome ? "waits" : *outcome ? **outcome : outcome->error().text();
    };
    const std::string ok = "HTTP/1.1 200 OK\r\n",
                      chunked = ok + "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n";
    CHECK(parse(ok + "Content-Length: 3\r\n\r\nabc", false) == "abc");
    CHECK(parse("HTTP/1.1 100 Continue\r\n\r\n" + chunked + "0\r\n\r\n", false) == "abc");
    CHECK(parse(ok + "\r\nabc", false) == "waits");
    CHECK(parse(ok + "\r\nabc", true) == "abc");
    for (const std::string& truncated : {chunked, ok + "Connection: close\r\nContent-Length: 4\r\n\r\nabc", ok}) {
      CHECK(parse(truncated, true) == "the connection ended before the response was complete");
    }
    CHECK(parse("HTTP/1.1 401 not 200\r\n\r\n", true) == "it responds with HTTP status 401");
    CHECK(parse(ok + "Content-Length: 2000000\r\n\r\n", false) == "its response is larger than 1 MB");
    CHECK(parse("SSH-2.0-OpenSSH\r\n\r\n", true).starts_with("its response is not valid HTTP"));
  }
}

TEST_CASE("the code of a failure tells the HTTP statuses apart") {
  const auto error_of = [](int status) {
    const auto outcome = HttpResponseParser().feed(fmt::format("HTTP/1.1 {} x\r\nContent-Length: 0\r\n\r\n", status));
    REQUIRE((outcome && !*outcome));
    return outcome->error();
  };
  CHECK(error_of(401).code == Errc::kUnauthenticated);
  CHECK(error_of(403).code == Errc::kPermission);
  CHECK(error_of(404).code == Errc::kNotFound);
  CHECK(error_of(429).code == Errc::kUnavailable);
  CHECK(error_of(500).code == Errc::kRejected);
  CHECK(error_of(503).code == Errc::kUnavailable);
  CHECK(is_response_error(error_of(500)));
  CHECK_FALSE(is_response_error(HttpResponseParser().finish().error()));
}

TEST_CASE("Retry-After is a number of seconds or a date") {
  const auto delay_ms = [](const char* value) {
    HttpResponseParser parser;
    (void)parser.feed(fmt::format("HTTP/1.1 429 x\r\nRetry-After: {}\r\n\r\n", value));
    return parser.retry_after(1'700'000'000'000) / ms(1);
  };
  CHECK(delay_ms("7") == 7000);
  CHECK(delay_ms("Tue, 14 Nov 2023 22:13:25 GMT") == 5000);
  CHECK(delay_ms("Tue, 14 Nov 2023 22:00:00 GMT") == 0);
  CHECK(delay_ms("9223372036854775807") == 3'600'000);
  CHECK(delay_ms("soon") == 0);
}

}  // namespace kz::net
