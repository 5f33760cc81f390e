#include "cmd/process/release.h"

namespace kz::server {

const char* const kBuiltOn = KZ_BUILT_ON;  // of this file alone: it changes daily

}  // namespace kz::server
