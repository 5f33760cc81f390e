// Serves the embedded pages. They are public, because they contain no data and include the login page.
#pragma once
#include <string_view>

#include "net/http/async_http_server.h"

namespace kz::cmd::ui {

// `path` is the request's path without the query. `headers` are added to the response.
void serve_static_file(net::HttpExchange& exchange, std::string_view path, net::HttpHeaders headers);

}  // namespace kz::cmd::ui
