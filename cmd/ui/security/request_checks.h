// Checks the headers that show where a request comes from. Pure functions.
#pragma once
#include <span>
#include <string>
#include <string_view>

#include "net/http/async_http_server.h"
#include "net/http/http_client.h"

namespace kz::cmd::ui {

// Whether the host is "localhost" or a loopback address.
bool is_loopback_host(const std::string& host);

// Prevents DNS rebinding, in which another site's name resolves to the console's address. Accepts a Host header that
// is an IP address, "localhost" or the host of a public URL.
bool is_known_host(std::string_view host_header, std::span<const net::HttpUrl> public_urls);

// Prevents cross-site request forgery. Browsers name the initiator of a request in Sec-Fetch-Site or Origin. A request
// with neither is not a browser's cross-origin POST.
bool is_same_origin(const net::HttpMessage& request, std::span<const net::HttpUrl> public_urls);

// Returns the value of a cookie in a Cookie header, or "".
std::string_view cookie_value(std::string_view header, std::string_view name);

}  // namespace kz::cmd::ui
