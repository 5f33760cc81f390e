// A certificate authority for tests. It issues certificates on demand and writes them as PEM stores.
#pragma once
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>

#include "core/base/check.h"
#include "core/tls/key_store.h"
#include "core/tls/settings.h"
#include "tests/unit/temp_dir.h"

namespace kz::net::test {

class Authority {
 public:
  explicit Authority(const std::string& name = "test authority") : key_(EVP_EC_gen("P-256")) {
    certificate_ = certify(name, "", key_.get(), 3600);
    trust_.location = folder_.path + "/trust.pem";
    write(trust_.location, nullptr, {certificate_.get()});
  }
  Authority(const Authority&) = delete;
  Authority& operator=(const Authority&) = delete;

  const tls::StoreSettings& trust() const { return trust_; }
  // `names` is a subjectAltName such as "DNS:localhost,IP:127.0.0.1". The certificate is valid from `since` to
  // `seconds`, both in seconds from now.
  tls::StoreSettings issue(const std::string& common_name, const std::string& names, long seconds = 3600,
                           long since = -7200) {
    const tls::PrivateKey key(EVP_EC_gen("P-256"));
    const tls::Certificate c = certify(common_name, names, key.get(), seconds, since);
    tls::StoreSettings out;
    out.location = folder_.path + "/" + std::to_string(++files_) + ".pem";
    write(out.location, key.get(), {c.get(), certificate_.get()});
    return out;
  }

 private:
  tls::Certificate certify(const std::string& common_name, const std::string& names, EVP_PKEY* key, long seconds,
                           long since = -7200) {
    tls::Certificate c(X509_new());
    X509_set_version(c.get(), 2);
    ASN1_INTEGER_set(X509_get_serialNumber(c.get()), ++serial_);
    X509_gmtime_adj(X509_getm_notBefore(c.get()), since);
    X509_gmtime_adj(X509_getm_notAfter(c.get()), seconds);
    X509_set_pubkey(c.get(), key);
    X509_NAME* const subject = X509_get_subject_name(c.get());
    X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8,
                               reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1, 0);
    X509_set_issuer_name(c.get(), certificate_ ? X509_get_subject_name(certificate_.get()) : subject);
    const auto extend = [&c](int what, const char* value) {
      X509_EXTENSION* const e = X509V3_EXT_conf_nid(nullptr, nullptr, what, value);
      KZ_ASSERT(e);
      X509_add_ext(c.get(), e, -1);
      X509_EXTENSION_free(e);
    };
    if (!certificate_) extend(NID_basic_constraints, "critical,CA:TRUE");
    if (!names.empty()) extend(NID_subject_alt_name, names.c_str());
    KZ_ASSERT(X509_sign(c.get(), key_.get(), EVP_sha256()) > 0);
    return c;
  }
  static void write(const std::string& path, EVP_PKEY* key, std::initializer_list<X509*> certificates) {
    const std::unique_ptr<BIO, tls::Freed<BIO_free_all>> out(BIO_new_file(path.c_str(), "w"));
    if (key) PEM_write_bio_PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
    for (X509* c : certificates) PEM_write_bio_X509(out.get(), c);
  }

  kz::test::TempDir folder_;
  tls::PrivateKey key_;
  tls::Certificate certificate_;
  tls::StoreSettings trust_;
  long serial_ = 0;
  int files_ = 0;
};

}  // namespace kz::net::test
