// The static files of the web console, which the build embeds in the binary.
#pragma once
#include <span>
#include <string_view>

namespace kz::cmd::ui {

struct Asset {
  std::string_view path;  // "index.html", or a name with a hash of the content, such as "app-HASH.js"
  std::string_view content_type;
  std::string_view gzip;  // the content, compressed
};

// Empty if kz was built with -DKZ_UI=OFF.
std::span<const Asset> web_assets();

}  // namespace kz::cmd::ui
