#include "core/tls/key_store.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include "core/tls/jks.h"
#include "core/tls/rc2.h"

namespace kz::tls {
namespace {

using Outcome = std::expected<KeyStore, std::string>;
using Bio = std::unique_ptr<BIO, Freed<BIO_free_all>>;

Bio memory(Bytes bytes) { return Bio(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size()))); }

std::string reason() {
  const char* text = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return text ? text : "unreadable";
}

Certificate certificate(std::string_view der) {
  auto* at = reinterpret_cast<const unsigned char*>(der.data());
  return Certificate(d2i_X509(nullptr, &at, static_cast<long>(der.size())));
}

Outcome read_jks_store(Bytes file, std::string_view password, std::string_view key_password) {
  const auto entries = read_jks(file, password);
  if (!entries) return std::unexpected(entries.error().what);
  KeyStore out;
  for (const JksEntry& entry : *entries) {
    std::vector<Certificate> chain;
    for (const std::string& der : entry.certificates) {
      if (auto c = certificate(der)) {
        chain.push_back(std::move(c));
      } else {
        return std::unexpected(fmt::format("the certificate of '{}': {}", entry.alias, reason()));
      }
    }
    if (entry.key.empty()) {
      for (auto& c : chain) out.others.push_back(std::move(c));
    } else if (!out.key) {
      const auto pkcs8 = open_jks_key(entry.key, key_password);
      if (!pkcs8) return std::unexpected(fmt::format("the key '{}': {}", entry.alias, pkcs8.error().what));
      auto* at = reinterpret_cast<const unsigned char*>(pkcs8->data());
      out.key.reset(d2i_AutoPrivateKey(nullptr, &at, static_cast<long>(pkcs8->size())));
      if (!out.key) return std::unexpected(fmt::format("the key '{}': {}", entry.alias, reason()));
      out.chain = std::move(chain);
    }
  }
  return out;
}

// Java 8 protected certificates by a cipher that OpenSSL does not have at hand any more.
OSSL_LIB_CTX* legacy_library() {
  static OSSL_LIB_CTX* const library = [] {
    OSSL_LIB_CTX* made = OSSL_LIB_CTX_new();
    OSSL_PROVIDER_load(made, "default");
    add_rc2(made);
    return made;
  }();
  return library;
}

Outcome read_pkcs12(Bytes file, const std::string& password) {
  for (OSSL_LIB_CTX* library : {static_cast<OSSL_LIB_CTX*>(nullptr), legacy_library()}) {
    std::unique_ptr<PKCS12, Freed<PKCS12_free>> store(PKCS12_init_ex(NID_pkcs7_data, library, nullptr));
    PKCS12* into = store.release();
    const Bio bio = memory(file);
    PKCS12* const read = d2i_PKCS12_bio(bio.get(), &into);
    store.reset(into);
    if (!read) {
      ERR_clear_error();
      return std::unexpected("neither a PKCS12 nor a JKS key store");
    }
    EVP_PKEY* key = nullptr;
    X509* own = nullptr;
    STACK_OF(X509)* others = nullptr;
    if (PKCS12_parse(store.get(), password.c_str(), &key, &own, &others) != 1) continue;
    KeyStore out;
    out.key.reset(key);
    if (own) out.chain.emplace_back(own);
    // The format does not say which of these belong to the key's chain and which are trusted: they serve as both.
    for (int i = 0; i < sk_X509_num(others); ++i) {
      X509* const c = sk_X509_value(others, i);
      for (auto* list : {&out.chain, &out.others}) {
        if (list == &out.chain && !key) continue;
        X509_up_ref(c);
        list->emplace_back(c);
      }
    }
    sk_X509_pop_free(others, X509_free);
    return out;
  }
  const bool wrong = ERR_GET_REASON(ERR_peek_last_error()) == PKCS12_R_MAC_VERIFY_FAILURE;
  const std::string why = reason();
  return std::unexpected(wrong ? "PKCS12 key store: the password is wrong" : "PKCS12 key store: " + why);
}

Outcome read_pem(Bytes file, const std::string& password) {
  KeyStore out;
  const Bio certificates = memory(file);
  while (X509* c = PEM_read_bio_X509(certificates.get(), nullptr, nullptr, nullptr)) out.chain.emplace_back(c);
  ERR_clear_error();
  if (as_text(file).find("PRIVATE KEY-----") != std::string_view::npos) {
    // With no password none is asked for on the terminal.
    std::string secret = password;
    const Bio keys = memory(file);
    out.key.reset(PEM_read_bio_PrivateKey(keys.get(), nullptr, nullptr, secret.data()));
    if (!out.key) {
      const std::string why = reason();
      return std::unexpected(
          fmt::format("the private key cannot be read: {}{}", why, password.empty() ? "" : "; is the password right?"));
    }
  }
  if (out.chain.empty()) return std::unexpected("no PEM certificate in it");
  if (!out.key) out.others = std::exchange(out.chain, {});
  return out;
}

}  // namespace

std::string_view store_type(std::string_view file_name) {
  if (file_name.ends_with(".jks")) return "JKS";
  if (file_name.ends_with(".p12")) return "PKCS12";
  if (file_name.ends_with(".pem")) return "PEM";
  return {};
}

std::expected<KeyStore, std::string> read_key_store(Bytes file, std::string_view type, const std::string& password,
                                                    const std::string& key_password) {
  const std::string& of_key = key_password.empty() ? password : key_password;
  // Java's keys say JKS where nobody set a type, and PEM is told by its first look.
  if (type == "PEM" || (!is_jks(file) && as_text(file).find("-----BEGIN CERTIFICATE-----") != std::string_view::npos)) {
    return read_pem(file, of_key);
  }
  if (is_jks(file)) return read_jks_store(file, password, of_key);
  auto store = read_pkcs12(file, password);
  if (store && store->key && of_key != password) {
    return std::unexpected("PKCS12 key store: the key's password is wrong; it is that of the store");
  }
  return store;
}

}  // namespace kz::tls
