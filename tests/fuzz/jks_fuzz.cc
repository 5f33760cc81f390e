// Fuzzes the JKS and PEM key store readers and the X.500 name parser. A store must not open with the wrong password.
#include "core/base/check.h"
#include "core/tls/jks.h"
#include "core/tls/key_store.h"
#include "core/tls/x500_name.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto entries = tls::read_jks(as_bytes(text), "changeit")) {
    for (const tls::JksEntry& entry : *entries) (void)tls::open_jks_key(entry.key, "changeit");
    (void)tls::read_key_store(as_bytes(text), "JKS", "changeit");
    KZ_ASSERT(!tls::read_jks(as_bytes(text), "another"));
  }
  // Fuzz the key decoder directly, bypassing the store's digest.
  (void)tls::open_jks_key(text, "changeit");
  (void)tls::valid_x500_name(text);
  if (const auto keys = tls::read_key_store(as_bytes(text), "PEM", {})) {
    for (const tls::KeyEntry& entry : *keys) KZ_ASSERT(entry.key && !entry.chain.empty());
  }
  // Without a password, JKS and PKCS12 are parsed although their digests do not match.
  if (const auto trusted = tls::read_trust_store(as_bytes(text), "JKS", {})) KZ_ASSERT(!trusted->empty());
  return 0;
}
