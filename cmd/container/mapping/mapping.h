// Maps a container's environment to the configuration of its servers. docs/reference/container-variables.md lists the
// rules. It learns about files only through Host, and changes nothing.
#pragma once
#include <span>
#include <string>

#include "cmd/container/mapping/host.h"
#include "cmd/container/mapping/plan.h"

namespace kz::cmd::container {

// `environment` holds "NAME=value" strings; their order does not matter. Each variable that belongs to one of the known
// images either takes effect or is named in a note, a warning or an error.
Plan map_container(Role role, std::span<const std::string> environment, const Host& host);

}  // namespace kz::cmd::container
