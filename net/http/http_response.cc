#include "net/http/http_response.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>

#include "core/text/join.h"
#include "core/text/json_fields.h"
#include "core/text/number.h"

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wsign-conversion"
#pragma GCC diagnostic ignored "-Wshadow"
#pragma GCC diagnostic ignored "-Wpedantic"
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#pragma GCC diagnostic pop

namespace kz::net {
namespace {

Errc code_of_status(unsigned status) {
  if (status == 401) return Errc::kUnauthenticated;
  if (status == 403) return Errc::kPermission;
  if (status == 404) return Errc::kNotFound;
  return status == 408 || status == 429 || (status >= 502 && status <= 504) ? Errc::kUnavailable : Errc::kRejected;
}

std::unexpected<Failure> status_failure(unsigned status) {
  return failure(fmt::format("it responds with HTTP status {}", status), "", code_of_status(status));
}

}  // namespace

bool is_response_error(const Failure& error) { return error.code != Errc::kOther; }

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

std::optional<Fallible<std::string>> HttpResponseParser::feed(std::string_view bytes) {
  using boost::beast::http::error;
  auto& [body_max, parser, unparsed] = *state_;
  unparsed += bytes;
  while (!unparsed.empty()) {
    boost::beast::error_code problem;
    unparsed.erase(0, parser->put(boost::asio::buffer(unparsed), problem));
    // Beast does not limit the line that starts a chunk.
    if (problem == error::need_more && unparsed.size() <= State::kHeaderMax) break;
    if (problem && status() > 200) return status_failure(status());
    if (problem == error::body_limit)
      return failure(fmt::format("its response is larger than {} MB", body_max >> 20), "", Errc::kTooLarge);
    if (problem) return failure("its response is not valid HTTP: " + problem.message(), "", Errc::kMalformed);
    if (!parser->is_header_done()) continue;
    auto& response = parser->get();
    if (response.result_int() / 100 == 1) {  // informational; the final response follows
      state_->restart();
    } else if (response.result_int() != 200) {
      if (parser->is_done() || response.result_int() < 400) return status_failure(response.result_int());
    } else if (parser->is_done()) {
      return std::move(response.body());
    }
  }
  return std::nullopt;
}

unsigned HttpResponseParser::status() const {
  return state_->parser->is_header_done() ? state_->parser->get().result_int() : 0;
}

std::string HttpResponseParser::location() const {
  const auto value = state_->parser->get()[boost::beast::http::field::location];
  return {value.data(), value.size()};
}

// Source: RFC 9110, section 10.2.3.
Duration HttpResponseParser::retry_after(int64_t now_wall_ms) const {
  constexpr int64_t kSecondsMax = 3600;
  const auto value = state_->parser->get()[boost::beast::http::field::retry_after];
  const std::string text(value.data(), value.size());
  int64_t seconds = parse_integer<int64_t>(text).value_or(0);
  if (std::tm date{}; ::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &date) != nullptr) {
    seconds = ::timegm(&date) - now_wall_ms / 1000;
  }
  return ms(std::clamp<int64_t>(seconds, 0, kSecondsMax) * 1000);
}

// The members are those of OAuth (RFC 6749, section 5.2), of the Schema Registry, and of RFC 9457.
std::string HttpResponseParser::error_reason() const {
  const auto body = parse_json_object(state_->parser->get().body(), "response");
  if (!body || status() == 200) return {};
  std::string reason;
  for (const char* member : {"error", "error_description", "message", "detail"}) {
    if (const auto text = json_text(*body, member); text && !text->empty()) append_separated(reason, ": ", *text);
  }
  return reason;
}

Fallible<std::string> HttpResponseParser::finish() {
  if (status() > 200) return status_failure(status());
  auto& parser = state_->parser;
  if (parser->is_header_done() && parser->need_eof() && !parser->chunked() && !parser->content_length()) {
    return std::move(parser->get().body());
  }
  return failure("the connection ended before the response was complete");
}

}  // namespace kz::net
