// Tests the requests that HttpClient sends.
#include "net/http/http_client.h"

#include <doctest/doctest.h>

namespace kz::net {

TEST_CASE("a URL needs an HTTP scheme, a host and a valid port, and its path cannot break the request line") {
  for (const char* text :
       {"", "h:80", "ftp://h/", "http://", "http://:80", "http://h:", "http://h:65536", "http://h:x", "http://a b/",
        "http://user@h/", "http://[::1", "http:/h", "http://h:80x", "http://[::1]x", "http://h%0Ax"}) {
    CHECK_MESSAGE(!HttpUrl::parse(text), text);
  }
  CHECK(HttpUrl::parse("http://my_host?a=%41#b")->path == "/?a=%41");
  CHECK(HttpUrl::parse("http://h/a b\r\n")->path == "/a%20b%0D%0A");
  CHECK(HttpUrl::parse("http://10.0.0.1.example.com:81")->authority() == "10.0.0.1.example.com:81");
  CHECK(HttpUrl::parse("https://[::1]")->host == "::1");
}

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

TEST_CASE("a proxy gets the whole URL, except through a tunnel") {
  HttpClient::Request request;
  request.proxies = HttpProxies::from_properties({{"proxyHost", "proxy.test"}});
  request.url = HttpUrl::parse("http://idp.test:81/keys").value();
  CHECK(serialize_http_request(request).starts_with("GET http://idp.test:81/keys HTTP/1.1\r\nHost: idp.test:81\r\n"));
  request.url.tls = true;
  CHECK(serialize_http_request(request).starts_with("GET /keys HTTP/1.1\r\n"));
}

TEST_CASE("a redirect keeps the scheme, and only 307 or 308 on the same server keeps the credentials of a POST") {
  HttpClient::Request post{HttpUrl::parse("https://idp.test/a/token?x=/y").value(), "secret", "form", {}};
  const auto next = [&post](unsigned status, const char* location) -> std::string {
    const auto r = redirected_request(post, status, location);
    if (!r) return "none";
    CHECK(r->redirects_max == 0);
    return r->url.host + ":" + std::to_string(r->url.port) + r->url.path + " " + r->body + " " + r->authorization;
  };
  CHECK(next(307, "/b") == "none");
  post.redirects_max = 1;
  CHECK(next(307, "/b?c=d:e#f") == "idp.test:443/b?c=d:e form secret");
  CHECK(next(307, "/b%2Fc") == "idp.test:443/b%2Fc form secret");
  CHECK(next(307, "b") == "idp.test:443/a/b form secret");
  CHECK(next(307, "../b/?c=/../") == "idp.test:443/b/?c=/../ form secret");
  CHECK(next(307, "HTTPS://IDP.test/b") == "IDP.test:443/b form secret");
  CHECK(next(307, "https://idp.test:444/b") == "idp.test:444/b form ");
  CHECK(next(307, "//other.test/b") == "other.test:443/b form ");
  CHECK(next(308, "/b") == "idp.test:443/b form secret");
  CHECK(next(308, "//other.test/b") == "other.test:443/b form ");
  for (const unsigned status : {300u, 301u, 302u, 303u}) CHECK(next(status, "/b") == "idp.test:443/b  ");
  for (const unsigned status : {200u, 304u, 305u, 401u}) CHECK(next(status, "/b") == "none");
  for (const char* location : {"", "http://idp.test/b", "file:/etc/passwd"}) CHECK(next(307, location) == "none");
}

}  // namespace kz::net
