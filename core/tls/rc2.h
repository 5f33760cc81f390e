// A built-in OpenSSL provider for 40-bit RC2-CBC, which Java 8 uses for the certificates in PKCS #12 stores. OpenSSL
// ships this cipher in a loadable module, which a statically linked binary cannot load.
#pragma once
#include <openssl/types.h>

namespace kz::tls {

// Registers the cipher (decryption only) with the library context.
void add_rc2(OSSL_LIB_CTX* library);

}  // namespace kz::tls
