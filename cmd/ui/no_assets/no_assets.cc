// Replaces the generated assets in a build without the web pages.
#include "cmd/ui/assets.h"

namespace kz::cmd::ui {

std::span<const Asset> web_assets() { return {}; }

}  // namespace kz::cmd::ui
