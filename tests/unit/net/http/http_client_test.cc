// Tests the requests that HttpClient sends.
#include "net/http/http_client.h"

#include <doctest/doctest.h>

namespace kz::net {

TEST_CASE("an HTTP request without a body is a GET, and its Host header omits the default port") {
  HttpClient::Request request;
  request.url = HttpUrl::parse("https://idp.test:443/keys?realm=a").value();
  CHECK(serialize_http_request(request) ==
        "GET /keys?realm=a HTTP/1.1\r\nHost: idp.test\r\nUser-Agent: kz\r\nAccept: application/json\r\n"
        "Connection: close\r\n\r\n");
}

TEST_CASE("an HTTP request with a body is a form POST") {
  HttpClient::Request request;
  request.url = HttpUrl::parse("http://[::1]:8080").value();
  request.authorization = "Basic YTpi";
  request.body = "a=b";
  CHECK(serialize_http_request(request) ==
        "POST / HTTP/1.1\r\nHost: [::1]:8080\r\nUser-Agent: kz\r\nAccept: application/json\r\n"
        "Connection: close\r\nAuthorization: Basic YTpi\r\nContent-Type: application/x-www-form-urlencoded\r\n"
        "Content-Length: 3\r\n\r\na=b");
}

}  // namespace kz::net
