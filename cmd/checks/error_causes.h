// The table of error messages that `kz doctor` recognizes. core/findings has their causes and remedies.
#pragma once
#include <span>
#include <string_view>

#include "core/findings/finding.h"

namespace kz::cmd {

struct KnownError {
  std::string_view has;   // '|'-separated alternatives; the line must contain one of them
  std::string_view also;  // the line must also contain this text; may be empty
  Level level;
  std::string_view code;          // of the finding
  bool survives_restart = false;  // a later successful start does not show that it is solved
};
// The first entry that matches a line applies.
std::span<const KnownError> known_errors();

}  // namespace kz::cmd
