#include "cmd/process/release.h"

namespace kz::server {

const char* const kBuiltOn = KZ_BUILT_ON;  // defined only for this file, because it changes daily

}  // namespace kz::server
