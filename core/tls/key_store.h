// Reads keys and certificates from PEM, PKCS #12 and JKS stores. Pure functions.
#pragma once
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/bytes/slab.h"

namespace kz::tls {

template <auto Free>
struct Freed {
  template <class T>
  void operator()(T* p) const {
    Free(p);
  }
};
using PrivateKey = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Freed<X509_free>>;

struct KeyEntry {
  std::string alias;
  PrivateKey key;
  std::vector<Certificate> chain;  // the key's own certificate first; never empty
};

// For both functions, `type` is "JKS", "PKCS12" or "PEM". As in Java, JKS and PKCS12 each accept both formats. Errors
// are one-line messages that do not include the file name.

// Returns the private keys in the order in which Java's default key manager tries them. An empty `key_password` means
// that the store password is used.
Fallible<std::vector<KeyEntry>> read_key_store(Bytes file, std::string_view type, const std::string& password,
                                               const std::string& key_password = {});

// The certificates that Java trusts: the trusted entries and each key's own certificate, but not the authorities in a
// key's chain (TrustStoreUtil.getTrustedCerts); of PEM text, all. Without a password the store's integrity is not
// checked. A store without any trusted certificate is an error.
Fallible<std::vector<Certificate>> read_trust_store(Bytes file, std::string_view type, const std::string& password);

// Infers the store type from the file extension, like KeyStoreFileType.java @ 3.8.0. Empty if the extension is unknown.
std::string_view store_type(std::string_view file_name);

}  // namespace kz::tls
