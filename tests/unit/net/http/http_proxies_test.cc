// Tests how Java's system properties select a proxy.
#include "net/http/http_proxies.h"

#include <doctest/doctest.h>

namespace kz::net {
namespace {

std::string selected_proxy(const std::map<std::string, std::string>& properties, bool tls, const char* host) {
  const auto proxy = HttpProxies::from_properties(properties).select(tls, host);
  return proxy ? proxy->text() : "direct";
}

}  // namespace

TEST_CASE("each scheme has its own proxy and default port") {
  CHECK(selected_proxy({{"http.proxyHost", "p"}}, false, "idp") == "p:80");
  CHECK(selected_proxy({{"http.proxyHost", "p"}}, true, "idp") == "direct");
  CHECK(selected_proxy({{"https.proxyHost", "p"}, {"http.proxyPort", "1"}}, true, "idp") == "p:443");
  CHECK(selected_proxy({{"https.proxyHost", "p"}, {"https.proxyPort", "1"}, {"proxyPort", "2"}}, true, "idp") == "p:1");
  CHECK(selected_proxy({{"proxyHost", "p"}, {"proxyPort", "2"}}, true, "idp") == "p:2");
}

TEST_CASE("nonProxyHosts adds to the loopback names, unless it is empty") {
  const auto is_direct = [](const char* list, const char* host) {
    return selected_proxy({{"https.proxyHost", "p"}, {"http.nonProxyHosts", list}}, true, host) == "direct";
  };
  constexpr const char* kList = "*.Corp.test|10.*||idp|*lab*";
  for (const char* host : {"a.corp.TEST", "10.0.0.1", "idp", "a.lab.test", "localhost", "127.0.0.2", "::1"}) {
    CHECK_MESSAGE(is_direct(kList, host), host);
  }
  for (const char* host : {"corp.test", "110.0.0.1", "idp.test"}) CHECK_MESSAGE(!is_direct(kList, host), host);
  CHECK(is_direct("*", "idp"));
  CHECK_FALSE(is_direct("", "localhost"));
  CHECK(selected_proxy({{"http.proxyHost", "p"}}, false, "localhost") == "direct");
}

TEST_CASE("proxy options without an effect are listed") {
  const auto proxies = HttpProxies::from_properties({{"http.nonProxyHosts", "a"},
                                                     {"http.proxyHost", "p"},
                                                     {"http.proxyPassword", "secret"},
                                                     {"http.proxyPort", "80"},
                                                     {"https.nonProxyHosts", "a"},
                                                     {"https.proxyPort", "4294967296"},
                                                     {"java.net.useSystemProxies", "false"},
                                                     {"my.proxyHost", "p"},
                                                     {"socksProxyHost", "p"}});
  const std::vector<std::string> expected{"http.proxyPassword", "https.nonProxyHosts", "https.proxyPort",
                                          "socksProxyHost"};
  CHECK(proxies.ignored_options == expected);
}

}  // namespace kz::net
