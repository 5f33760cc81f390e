#include "cmd/process/random_bytes.h"

#include <openssl/rand.h>

#include "core/base/check.h"

namespace kz::server {

std::string random_bytes(size_t n) {
  std::string out(n, '\0');
  KZ_ASSERT_MSG(RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(n)) == 1,
                "RAND_bytes failed");
  return out;
}

}  // namespace kz::server
