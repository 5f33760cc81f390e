#include "core/kafka/uuid.h"

#include <boost/endian/conversion.hpp>

#include "core/bytes/base64.h"

namespace kz::kafka {

std::string Uuid::to_string() const {
  unsigned char bytes[16];
  boost::endian::store_big_u64(bytes, high);
  boost::endian::store_big_u64(bytes + 8, low);
  return to_base64url({reinterpret_cast<const char*>(bytes), sizeof bytes});
}

std::optional<Uuid> Uuid::parse(std::string_view text) {
  const auto decoded = from_base64url(text);
  if (!decoded || decoded->size() != 16) return std::nullopt;
  const auto* bytes = reinterpret_cast<const unsigned char*>(decoded->data());
  return Uuid{boost::endian::load_big_u64(bytes), boost::endian::load_big_u64(bytes + 8)};
}

Uuid Uuid::random(Rng& rng) {
  for (;;) {
    Uuid u{(rng() & ~uint64_t{0xf000}) | 0x4000, (rng() >> 2) | uint64_t{1} << 63};
    if (u.to_string()[0] != '-') return u;
  }
}

}  // namespace kz::kafka
