#include "cmd/certificates/x509.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "cmd/process/random_bytes.h"
#include "core/base/result.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "core/tls/key_store.h"
#include "core/tls/store_formats.h"

namespace kz::pki {
namespace {

using OwnedBio = std::unique_ptr<BIO, tls::Freed<BIO_free_all>>;
using OwnedRequest = std::unique_ptr<X509_REQ, tls::Freed<X509_REQ_free>>;
using OwnedNames = std::unique_ptr<GENERAL_NAMES, tls::Freed<GENERAL_NAMES_free>>;
using X509Field = std::pair<int, std::string>;  // by OpenSSL's NID

constexpr int64_t kAuthorityLifeMs = 3653 * kCertificateDayMs;
constexpr int64_t kBackdateMs = kCertificateDayMs;
constexpr size_t kSubjectFieldMax = 64;  // ub-common-name of RFC 5280

std::unexpected<Failure> openssl_failure(std::string_view action) {
  return failure(fmt::format("cannot {}: {}", action, tls::take_openssl_error()));
}

// `write` is called as int(BIO*), and returns 1 on success.
template <class Write>
Fallible<std::string> pem_text(Write write) {
  const OwnedBio memory(BIO_new(BIO_s_mem()));
  if (!memory || write(memory.get()) != 1) return openssl_failure("encode PEM text");
  char* data = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &data);
  return std::string(data, static_cast<size_t>(size));
}

Fallible<std::string> certificate_pem(const X509* certificate) {
  return pem_text([&](BIO* out) { return PEM_write_bio_X509(out, certificate); });
}

Fallible<std::string> private_key_pem(const EVP_PKEY* key) {
  return pem_text([&](BIO* out) { return PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr); });
}

Fallible<tls::PrivateKey> generate_ec_key() {
  tls::PrivateKey key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  if (!key) return openssl_failure("generate a key");
  return key;
}

std::optional<tls::KeyEntry> read_key_entry(const std::string& key_store) {
  auto entries = tls::read_key_store(as_bytes(key_store), "PEM", "");
  const bool valid = entries && !entries->empty() &&
                     X509_check_private_key(entries->front().chain.front().get(), entries->front().key.get()) == 1;
  ERR_clear_error();
  if (!valid) return std::nullopt;
  return std::move(entries->front());
}

int64_t asn1_time_ms(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? int64_t{::timegm(&parts)} * 1000 : 0;
}

std::string_view asn1_bytes(const ASN1_STRING* value) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)), static_cast<size_t>(ASN1_STRING_length(value))};
}

// Returns a certificate without issuer, extensions and signature.
Fallible<tls::Certificate> start_certificate(EVP_PKEY* key, uint64_t serial, std::span<const X509Field> subject,
                                             int64_t not_before_ms, int64_t not_after_ms) {
  tls::Certificate certificate(X509_new());
  X509* const x509 = certificate.get();
  bool ok = x509 != nullptr && X509_set_version(x509, X509_VERSION_3) == 1 && X509_set_pubkey(x509, key) == 1 &&
            ASN1_INTEGER_set_uint64(X509_get_serialNumber(x509), serial) == 1 &&
            ASN1_TIME_set(X509_getm_notBefore(x509), not_before_ms / 1000) != nullptr &&
            ASN1_TIME_set(X509_getm_notAfter(x509), not_after_ms / 1000) != nullptr;
  for (const auto& [nid, text] : subject) {
    ok = ok && X509_NAME_add_entry_by_NID(X509_get_subject_name(x509), nid, MBSTRING_UTF8,
                                          reinterpret_cast<const unsigned char*>(text.data()),
                                          static_cast<int>(std::min(text.size(), kSubjectFieldMax)), -1, 0) == 1;
  }
  if (!ok) return openssl_failure("create a certificate");
  return certificate;
}

// The extensions are in the syntax of x509v3_config(5).
Fallible<std::string> finish_certificate(X509* certificate, std::span<const X509Field> extensions, X509* issuer,
                                         EVP_PKEY* issuer_key) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  bool ok = X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1;
  for (const auto& [nid, text] : extensions) {
    const std::unique_ptr<X509_EXTENSION, tls::Freed<X509_EXTENSION_free>> extension(
        X509V3_EXT_conf_nid(nullptr, &context, nid, text.c_str()));
    ok = ok && extension && X509_add_ext(certificate, extension.get(), -1) == 1;
  }
  if (!ok || X509_sign(certificate, issuer_key, EVP_sha256()) <= 0) return openssl_failure("sign a certificate");
  return certificate_pem(certificate);
}

Fallible<std::string> alternative_names_text(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) {
    if (name.empty() || name.find_first_of(", *") != std::string::npos) {
      return failure(fmt::format("cannot put the name \"{}\" in a certificate", name));
    }
    in6_addr address{};
    const bool numeric =
        ::inet_pton(AF_INET, name.c_str(), &address) == 1 || ::inet_pton(AF_INET6, name.c_str(), &address) == 1;
    append_separated(text, ",", (numeric ? "IP:" : "DNS:") + name);
  }
  return text;
}

std::vector<std::string> read_alternative_names(const X509* certificate) {
  const OwnedNames all(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const GENERAL_NAME& name = *sk_GENERAL_NAME_value(all.get(), i);
    if (name.type == GEN_DNS) names.push_back(lower(asn1_bytes(name.d.dNSName)));
    if (name.type != GEN_IPADD) continue;
    const std::string_view bytes = asn1_bytes(name.d.iPAddress);
    if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) continue;
    std::array<char, INET6_ADDRSTRLEN> text{};
    ::inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
    names.emplace_back(text.data());
  }
  return names;
}

// A CA's serial number is its generation, which orders CAs without relying on clocks.
Authority authority_of(const X509* certificate) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  X509_digest(certificate, EVP_sha256(), reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  return {.name = common_name(X509_get_subject_name(certificate)),
          .generation = ASN1_INTEGER_get(X509_get0_serialNumber(certificate)),
          .not_after_ms = asn1_time_ms(X509_get0_notAfter(certificate)),
          .pem = certificate_pem(certificate).value_or(""),
          .sha256 = hex_text(digest)};
}

uint64_t random_serial() {
  uint64_t serial = 0;
  for (const char byte : server::random_bytes(sizeof serial)) serial = serial << 8 | static_cast<unsigned char>(byte);
  return serial | uint64_t{1} << 63;  // never zero, and always of the same length
}

}  // namespace

Fallible<std::string> generate_authority(const std::string& cluster, int64_t generation, int64_t now_ms) {
  KZ_TRY(const tls::PrivateKey key, generate_ec_key());
  const X509Field subject[] = {
      {NID_organizationName, cluster},
      {NID_commonName, fmt::format("kz CA {} {}", generation, hex_text(server::random_bytes(6)))},
  };
  KZ_TRY(const tls::Certificate certificate, start_certificate(key.get(), static_cast<uint64_t>(generation), subject,
                                                               now_ms - kBackdateMs, now_ms + kAuthorityLifeMs));
  const X509Field extensions[] = {
      {NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
      {NID_key_usage, "critical,keyCertSign,cRLSign"},
      {NID_subject_key_identifier, "hash"},
  };
  KZ_TRY(const std::string signed_text,
         finish_certificate(certificate.get(), extensions, certificate.get(), key.get()));
  KZ_TRY(const std::string key_text, private_key_pem(key.get()));
  return key_text + signed_text;
}

Fallible<KeyAndRequest> generate_key_and_request() {
  KZ_TRY(const tls::PrivateKey key, generate_ec_key());
  const OwnedRequest request(X509_REQ_new());
  if (!request || X509_REQ_set_pubkey(request.get(), key.get()) != 1 ||
      X509_REQ_sign(request.get(), key.get(), EVP_sha256()) <= 0) {
    return openssl_failure("create a certificate request");
  }
  KeyAndRequest result;
  KZ_TRY(result.key, private_key_pem(key.get()));
  KZ_TRY(result.request, pem_text([&](BIO* out) { return PEM_write_bio_X509_REQ(out, request.get()); }));
  return result;
}

Fallible<std::string> sign_host_certificate(const std::string& authority, const CertificateOrder& order,
                                            int64_t now_ms) {
  const std::optional<tls::KeyEntry> signer = read_key_entry(authority);
  if (!signer) return failure("the key of the CA is corrupt");
  X509* const issuer = signer->chain.front().get();

  const OwnedBio input(BIO_new_mem_buf(order.request.data(), static_cast<int>(order.request.size())));
  const OwnedRequest request(PEM_read_bio_X509_REQ(input.get(), nullptr, nullptr, nullptr));
  EVP_PKEY* const key = request ? X509_REQ_get0_pubkey(request.get()) : nullptr;
  if (key == nullptr || X509_REQ_verify(request.get(), key) != 1) {
    return openssl_failure("read the certificate request of " + order.host);
  }

  const X509Field subject[] = {
      {NID_organizationName, order.cluster},
      {NID_organizationalUnitName, kHostCertificateUnit},
      {NID_commonName, order.host},
  };
  const int64_t not_after_ms =
      std::min(now_ms + order.days * kCertificateDayMs, asn1_time_ms(X509_get0_notAfter(issuer)));
  KZ_TRY(const tls::Certificate certificate,
         start_certificate(key, random_serial(), subject, now_ms - kBackdateMs, not_after_ms));
  KZ_TRY(const std::string names, alternative_names_text(order.names));
  const X509Field extensions[] = {
      {NID_basic_constraints, "critical,CA:FALSE"}, {NID_key_usage, "critical,digitalSignature"},
      {NID_ext_key_usage, "serverAuth,clientAuth"}, {NID_subject_key_identifier, "hash"},
      {NID_authority_key_identifier, "keyid"},      {NID_subject_alt_name, names},
  };
  return finish_certificate(certificate.get(), extensions, issuer, signer->key.get());
}

std::vector<Authority> read_authorities(const std::string& trust_store) {
  const auto certificates = tls::read_trust_store(as_bytes(trust_store), "PEM", "");
  std::vector<Authority> authorities;
  if (!certificates) return authorities;
  for (const tls::Certificate& certificate : *certificates) authorities.push_back(authority_of(certificate.get()));
  std::ranges::stable_sort(authorities, {}, &Authority::generation);
  return authorities;
}

std::optional<Authority> read_signer(const std::string& key_store) {
  const std::optional<tls::KeyEntry> entry = read_key_entry(key_store);
  if (!entry) return std::nullopt;
  return authority_of(entry->chain.front().get());
}

std::optional<HostCertificate> read_host_certificate(const std::string& key_store) {
  const std::optional<tls::KeyEntry> entry = read_key_entry(key_store);
  if (!entry) return std::nullopt;
  const X509* const certificate = entry->chain.front().get();
  return HostCertificate{.serial = serial_text(certificate),
                         .issuer = common_name(X509_get_issuer_name(certificate)),
                         .not_before_ms = asn1_time_ms(X509_get0_notBefore(certificate)),
                         .not_after_ms = asn1_time_ms(X509_get0_notAfter(certificate)),
                         .names = read_alternative_names(certificate)};
}

std::string serial_text(const X509* certificate) {
  return upper(hex_text(asn1_bytes(X509_get0_serialNumber(certificate))));
}

std::string common_name(const X509_NAME* name) {
  const int index = X509_NAME_get_index_by_NID(name, NID_commonName, -1);
  return index < 0 ? "" : std::string(asn1_bytes(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, index))));
}

}  // namespace kz::pki
