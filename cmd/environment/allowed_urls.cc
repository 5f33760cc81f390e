#include "cmd/environment/allowed_urls.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "core/base/guarded.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

constexpr const char* kAllowedUrlsProperty = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

using AllowedUrls = std::optional<std::vector<std::string>>;  // nullopt allows all

Guarded<AllowedUrls>& allowed_oauth_urls() {
  static Guarded<AllowedUrls> urls;
  return urls;
}

}  // namespace

void restrict_oauth_urls(const zk::SystemProperties& properties) {
  const auto given = properties.find(kAllowedUrlsProperty);
  if (given == properties.end()) return;
  allowed_oauth_urls().with([&](AllowedUrls& urls) { urls = comma_list(given->second); });
}

Fallible<void> check_oauth_url(std::string_view key, const std::string& url) {
  const bool allowed = allowed_oauth_urls().with(
      [&](const AllowedUrls& urls) { return !urls || std::ranges::find(*urls, url) != urls->end(); });
  if (allowed) return {};
  return failure(fmt::format("{}={} is not allowed: add the URL to -D{}", key, url, kAllowedUrlsProperty));
}

}  // namespace kz::cmd
