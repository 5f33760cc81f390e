// A console without users serves only its owner: the user that runs it, and any client with the token that it prints.
#pragma once
#include <string>
#include <string_view>

#include "net/http/async_http_server.h"

namespace kz::cmd::ui {

// Returns the token, which is random and lasts as long as the process. Returns "" if standard output is a file that
// other users can read.
std::string printable_owner_token();

// Whether the request comes from a process of this user, or has the token in `Authorization: Bearer` or in the cookie.
bool comes_from_owner(const net::HttpMessage& request, std::string_view cookie_name);

// Responds to a request for a page with ?token=, or to one that is not the owner's. With the right token, it sets the
// cookie and redirects to the console. Otherwise it shows a page that asks for the token.
void serve_token_page(net::HttpExchange& exchange, std::string_view cookie_name, net::HttpHeaders headers);

// Returns the line for standard output that has the console's `url` with the token, or says why it has not.
std::string owner_link_line(const std::string& url);

}  // namespace kz::cmd::ui
