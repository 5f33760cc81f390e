#include "core/tls/key_store.h"

#include <fmt/format.h>
#include <openssl/err.h>

#include <algorithm>
#include <bit>

#include "core/text/text.h"
#include "core/text/utf8.h"
#include "core/tls/jks.h"
#include "core/tls/store_formats.h"

namespace kz::tls {
namespace {

Fallible<StoreContent> read_jks_store(Bytes file, const std::string& password,
                                      const std::optional<std::string>& key_password) {
  const bool unchecked = password.empty() && !key_password;
  const auto entries = read_jks(file, unchecked ? std::nullopt : std::optional<std::string_view>(password));
  if (!entries) return failure(entries.error().what);
  StoreContent out;
  for (const JksEntry& entry : *entries) {
    std::vector<Certificate> chain;
    for (const std::string& der : entry.certificates) {
      chain.push_back(parse_certificate(der));
      if (chain.back()) continue;
      return failure(fmt::format("the certificate of '{}': {}", entry.alias, take_openssl_error()));
    }
    if (chain.empty()) continue;
    out.trusted.push_back(share(chain[0].get()));
    if (entry.key.empty() || !key_password) continue;
    const auto pkcs8 = open_jks_key(entry.key, *key_password);
    if (!pkcs8) return failure(fmt::format("the key '{}': {}", entry.alias, pkcs8.error().what));
    auto* at = reinterpret_cast<const unsigned char*>(pkcs8->data());
    PrivateKey key(d2i_AutoPrivateKey(nullptr, &at, static_cast<long>(pkcs8->size())));
    if (!key) return failure(fmt::format("the key '{}': {}", entry.alias, take_openssl_error()));
    out.keys.push_back({entry.alias, std::move(key), std::move(chain)});
  }
  return out;
}

Fallible<StoreContent> read_store(Bytes file, std::string_view type, const std::string& password,
                                  const std::optional<std::string>& key_password) {
  const std::string_view text = as_text(file);
  // The type defaults to JKS if it is not configured, so also detect PEM from the content.
  if (type == "PEM" || (!is_jks(file) && text.contains("-----BEGIN CERTIFICATE-----"))) {
    return read_pem(text, key_password);
  }
  if (text.starts_with("\xCE\xCE\xCE\xCE")) {
    return failure("JCEKS stores are not supported", "convert it: keytool -importkeystore -deststoretype PKCS12");
  }
  return is_jks(file) ? read_jks_store(file, password, key_password) : read_pkcs12(file, password, key_password);
}

}  // namespace

Certificate parse_certificate(std::string_view der) {
  auto* at = reinterpret_cast<const unsigned char*>(der.data());
  return Certificate(d2i_X509(nullptr, &at, static_cast<long>(der.size())));
}

Certificate share(X509* certificate) {
  X509_up_ref(certificate);
  return Certificate(certificate);
}

std::string take_openssl_error() {
  const char* text = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return text ? text : "unreadable";
}

std::string_view store_type(std::string_view file_name) {
  if (file_name.ends_with(".jks")) return "JKS";
  if (file_name.ends_with(".p12")) return "PKCS12";
  if (file_name.ends_with(".pem")) return "PEM";
  return {};
}

Fallible<std::vector<KeyEntry>> read_key_store(Bytes file, std::string_view type, const std::string& password,
                                               const std::string& key_password) {
  KZ_TRY(StoreContent store, read_store(file, type, password, key_password.empty() ? password : key_password));
  // The key determines the principal, so kz must choose the same key as Java. SunX509KeyManagerImpl prefers elliptic
  // curve keys, and then iterates over a HashMap of the aliases.
  const size_t buckets = std::max<size_t>(16, std::bit_ceil((store.keys.size() * 4 + 2) / 3));
  std::ranges::stable_sort(store.keys, {}, [buckets](const KeyEntry& entry) {
    const uint32_t hash = java_hash(lower(entry.alias));
    return std::pair(EVP_PKEY_get_base_id(entry.key.get()) != EVP_PKEY_EC, (hash ^ hash >> 16) % buckets);
  });
  return std::move(store.keys);
}

Fallible<std::vector<Certificate>> read_trust_store(Bytes file, std::string_view type, const std::string& password) {
  KZ_TRY(StoreContent store, read_store(file, type, password, std::nullopt));
  if (store.trusted.empty()) {
    return failure("no trusted certificate found",
                   "add one with keytool -importcert (openssl pkcs12 marks none as trusted)");
  }
  return std::move(store.trusted);
}

}  // namespace kz::tls
