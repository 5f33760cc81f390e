#include "cmd/ui/static_files.h"

#include <algorithm>
#include <utility>

#include "cmd/ui/assets.h"
#include "core/kafka/record/compress.h"
#include "core/text/text.h"

namespace kz::cmd::ui {
namespace {

constexpr size_t kAssetBytesMax = 64 << 20;
constexpr std::string_view kNoPages =
    "This kz was built without the pages of the web console (-DKZ_UI=OFF). The JSON API under api/ works.\n";

bool accepts_gzip(std::string_view accept_encoding) {
  return std::ranges::any_of(comma_list(accept_encoding), [](const std::string& coding) {
    return coding == "gzip" || (coding.starts_with("gzip;") && coding.find_first_of("123456789") != std::string::npos);
  });
}

}  // namespace

void serve_static_file(net::HttpExchange& exchange, std::string_view path, net::HttpHeaders headers) {
  if (exchange.request.method != "GET" && exchange.request.method != "HEAD") {
    headers.emplace_back("Allow", "GET, HEAD");
    return exchange.respond_with_error_page(405, std::move(headers));
  }
  const std::span<const Asset> assets = web_assets();
  if (path == "/" && assets.empty()) {
    headers.emplace_back("Content-Type", "text/plain; charset=utf-8");
    return exchange.respond(200, headers, kNoPages);
  }
  const std::string_view name = path == "/" ? "index.html" : path.starts_with('/') ? path.substr(1) : "";
  const auto asset = std::ranges::find(assets, name, &Asset::path);
  if (asset == assets.end()) return exchange.respond_with_error_page(404, std::move(headers));
  headers.emplace_back("Content-Type", asset->content_type);
  headers.emplace_back("Cache-Control", name.contains('-') ? "public, max-age=31536000, immutable" : "no-cache");
  headers.emplace_back("Vary", "Accept-Encoding");
  if (accepts_gzip(exchange.request.header("accept-encoding"))) {
    headers.emplace_back("Content-Encoding", "gzip");
    return exchange.respond(200, headers, asset->gzip);
  }
  const auto content =
      kafka::Decompressor().all(kafka::Codec::kGzip, std::as_bytes(std::span(asset->gzip)), kAssetBytesMax);
  if (!content) return exchange.respond_with_error_page(500);
  exchange.respond(200, headers, as_text(content->bytes()));
}

}  // namespace kz::cmd::ui
