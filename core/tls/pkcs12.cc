// Iterates over the bags directly, because PKCS12_parse returns only one key and does not distinguish trusted
// certificates from a key's chain.
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "core/base/failure.h"
#include "core/tls/rc2.h"
#include "core/tls/store_formats.h"

namespace kz::tls {
namespace {

constexpr const char* kJavaTrustedKeyUsage = "2.16.840.1.113894.746875.1.1";
constexpr const char* kWrongPassword = "PKCS12 key store: the password is wrong";
constexpr const char* kObsoleteEncryption =
    "obsolete encryption (DES, RC4) is not supported; convert such a store: keytool -importkeystore";

void free_safes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) { sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free); }
using Bags = std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), Freed<free_bags>>;

// Java 8 encrypts certificates with RC2, which OpenSSL's default provider no longer includes.
OSSL_LIB_CTX* legacy_library() {
  static OSSL_LIB_CTX* const library = [] {
    OSSL_LIB_CTX* context = OSSL_LIB_CTX_new();
    OSSL_PROVIDER_load(context, "default");
    add_rc2(context);
    return context;
  }();
  return library;
}

// Null: the safe cannot be decrypted or parsed.
Bags bags_of(PKCS7* safe, const char* password) {
  if (PKCS7_type_is_data(safe)) return Bags(safe->d.data ? PKCS12_unpack_p7data(safe) : nullptr);
  if (!PKCS7_type_is_encrypted(safe) || !safe->d.encrypted || !safe->d.encrypted->enc_data->enc_data) return nullptr;
  const PKCS7_ENC_CONTENT& content = *safe->d.encrypted->enc_data;
  const auto decrypt = [&](OSSL_LIB_CTX* library) {
    return Bags(static_cast<STACK_OF(PKCS12_SAFEBAG)*>(PKCS12_item_decrypt_d2i_ex(
        content.algorithm, ASN1_ITEM_rptr(PKCS12_SAFEBAGS), password, -1, content.enc_data, 1, library, nullptr)));
  };
  Bags bags = decrypt(nullptr);
  return bags ? std::move(bags) : decrypt(legacy_library());
}

struct Bag {
  const PKCS12_SAFEBAG* bag = nullptr;
  std::string alias, key_id;  // may be empty
  Certificate certificate;    // null if the bag holds a key
  bool trusted = false;
};

Bag describe(PKCS12_SAFEBAG* bag) {
  Bag out;
  out.bag = bag;
  if (char* const name = PKCS12_get_friendlyname(bag)) {
    out.alias = name;
    OPENSSL_free(name);
  }
  if (const ASN1_TYPE* id = PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID); id && id->type == V_ASN1_OCTET_STRING) {
    out.key_id.assign(reinterpret_cast<const char*>(ASN1_STRING_get0_data(id->value.octet_string)),
                      static_cast<size_t>(ASN1_STRING_length(id->value.octet_string)));
  }
  const std::unique_ptr<ASN1_OBJECT, Freed<ASN1_OBJECT_free>> usage(OBJ_txt2obj(kJavaTrustedKeyUsage, 1));
  out.trusted = X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), usage.get(), -1) >= 0;
  out.certificate.reset(PKCS12_SAFEBAG_get1_cert(bag));
  return out;
}

// Finds the certificate of a key, by public key if the key was decrypted and otherwise by bag attributes. Null if there
// is none.
X509* own_certificate(const Bag& key, EVP_PKEY* decrypted, const std::vector<Bag>& certificates) {
  X509* best = nullptr;
  int best_score = decrypted ? -1 : 0;
  for (const Bag& candidate : certificates) {
    if (decrypted && X509_check_private_key(candidate.certificate.get(), decrypted) != 1) continue;
    const int score = (!key.key_id.empty() && candidate.key_id == key.key_id ? 2 : 0) +
                      (!key.alias.empty() && candidate.alias == key.alias ? 1 : 0);
    if (score <= best_score) continue;
    best = candidate.certificate.get();
    best_score = score;
  }
  return best;
}

std::vector<Certificate> chain_of(X509* own, const std::vector<Bag>& certificates) {
  std::vector<Certificate> chain;
  for (X509* next = own; next != nullptr;) {
    chain.push_back(share(next));
    const auto issuer = std::ranges::find_if(certificates, [&](const Bag& candidate) {
      const auto same = [&](const Certificate& c) { return X509_cmp(c.get(), candidate.certificate.get()) == 0; };
      return X509_check_issued(candidate.certificate.get(), next) == X509_V_OK && std::ranges::none_of(chain, same);
    });
    next = issuer == certificates.end() ? nullptr : issuer->certificate.get();
  }
  return chain;
}

PrivateKey decrypt_key(const PKCS12_SAFEBAG* bag, const char* password) {
  if (const PKCS8_PRIV_KEY_INFO* plain = PKCS12_SAFEBAG_get0_p8inf(bag)) return PrivateKey(EVP_PKCS82PKEY(plain));
  const std::unique_ptr<PKCS8_PRIV_KEY_INFO, Freed<PKCS8_PRIV_KEY_INFO_free>> info(
      PKCS12_decrypt_skey(bag, password, -1));
  return PrivateKey(info ? EVP_PKCS82PKEY(info.get()) : nullptr);
}

}  // namespace

Fallible<StoreContent> read_pkcs12(Bytes file, const std::string& password,
                                   const std::optional<std::string>& key_password) {
  const auto failed = [](std::string why) {
    ERR_clear_error();
    return failure(std::move(why));
  };
  auto* at = reinterpret_cast<const unsigned char*>(file.data());
  const std::unique_ptr<PKCS12, Freed<PKCS12_free>> store(d2i_PKCS12(nullptr, &at, static_cast<long>(file.size())));
  if (!store) return failed("neither a PKCS12 nor a JKS key store");
  // PKCS #12 distinguishes an empty password from an absent one.
  const bool has_mac = PKCS12_mac_present(store.get()) == 1;
  const char* const secret =
      password.empty() && has_mac && PKCS12_verify_mac(store.get(), nullptr, 0) == 1 ? nullptr : password.c_str();
  const bool verified = !has_mac || PKCS12_verify_mac(store.get(), secret, secret ? -1 : 0) == 1;
  if (!verified && (key_password || !password.empty())) return failed(kWrongPassword);
  const std::unique_ptr<STACK_OF(PKCS7), Freed<free_safes>> safes(PKCS12_unpack_authsafes(store.get()));
  if (!safes) return failed("PKCS12 key store: " + take_openssl_error());

  std::vector<Bags> opened;
  std::vector<Bag> keys, certificates;
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    const Bags& bags = opened.emplace_back(bags_of(sk_PKCS7_value(safes.get(), i), secret));
    if (!bags && !verified) return failed("PKCS12 key store: its certificates are encrypted, so it needs its password");
    if (!bags) return failed(fmt::format("PKCS12 key store: {}; {}", take_openssl_error(), kObsoleteEncryption));
    for (int k = 0; k < sk_PKCS12_SAFEBAG_num(bags.get()); ++k) {
      Bag bag = describe(sk_PKCS12_SAFEBAG_value(bags.get(), k));
      const int kind = PKCS12_SAFEBAG_get_nid(bag.bag);
      if (bag.certificate) {
        certificates.push_back(std::move(bag));
      } else if (kind == NID_pkcs8ShroudedKeyBag || kind == NID_keyBag) {
        keys.push_back(std::move(bag));
      }
    }
  }

  StoreContent out;
  for (const Bag& bag : certificates) {
    if (bag.trusted) out.trusted.push_back(share(bag.certificate.get()));
  }
  for (const Bag& bag : keys) {
    PrivateKey key;
    if (key_password) {
      key = decrypt_key(bag.bag, *key_password == password ? secret : key_password->c_str());
      if (!key)
        return failed(fmt::format("PKCS12 key store: cannot decrypt the key; check the key password. Note that {}",
                                  kObsoleteEncryption));
    }
    X509* const own = own_certificate(bag, key.get(), certificates);
    if (own) out.trusted.push_back(share(own));
    if (own && key) out.keys.push_back({bag.alias, std::move(key), chain_of(own, certificates)});
  }
  ERR_clear_error();
  return out;
}

}  // namespace kz::tls
