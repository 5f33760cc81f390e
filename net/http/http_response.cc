#include "net/http/http_response.h"

#include <fmt/format.h>

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wsign-conversion"
#pragma GCC diagnostic ignored "-Wshadow"
#pragma GCC diagnostic ignored "-Wpedantic"
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#pragma GCC diagnostic pop

namespace kz::net {

std::string http_status_error(unsigned status) { return fmt::format("it responds with HTTP status {}", status); }

bool is_response_error(std::string_view error) {
  return error.starts_with("it responds ") || error.starts_with("its response ");
}

struct HttpResponseParser::State {
  static constexpr uint32_t kHeaderMax = 64 << 10;  // bytes
  explicit State(size_t bytes) : body_max(bytes) { restart(); }
  void restart() {
    parser.emplace();
    parser->header_limit(kHeaderMax);
    parser->body_limit(body_max);
  }

  const size_t body_max;
  std::optional<boost::beast::http::response_parser<boost::beast::http::string_body>> parser;
  std::string unparsed;
};

HttpResponseParser::HttpResponseParser(size_t body_max) : state_(std::make_unique<State>(body_max)) {}
HttpResponseParser::~HttpResponseParser() = default;

std::optional<HttpResponseParser::ParseResult> HttpResponseParser::feed(std::string_view bytes) {
  using boost::beast::http::error;
  auto& [body_max, parser, unparsed] = *state_;
  unparsed += bytes;
  while (!unparsed.empty()) {
    boost::beast::error_code problem;
    unparsed.erase(0, parser->put(boost::asio::buffer(unparsed), problem));
    // Beast does not limit the line that starts a chunk.
    if (problem == error::need_more && unparsed.size() <= State::kHeaderMax) break;
    if (problem == error::body_limit)
      return std::unexpected(fmt::format("its response is larger than {} MB", body_max >> 20));
    if (problem) return std::unexpected("its response is not valid HTTP: " + problem.message());
    if (!parser->is_header_done()) continue;
    auto& response = parser->get();
    if (response.result_int() / 100 == 1) {  // informational; the final response follows
      state_->restart();
    } else if (response.result_int() != 200) {
      return std::unexpected(http_status_error(response.result_int()));
    } else if (parser->is_done()) {
      return std::move(response.body());
    }
  }
  return std::nullopt;
}

HttpResponseParser::ParseResult HttpResponseParser::finish() {
  auto& parser = state_->parser;
  if (parser->is_header_done() && parser->need_eof() && !parser->chunked() && !parser->content_length()) {
    return std::move(parser->get().body());
  }
  return std::unexpected("the connection ended before the response was complete");
}

}  // namespace kz::net
