#include "core/tls/certificate_rules.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "core/text/text.h"
#include "core/tls/key_store.h"

namespace kz::tls {
namespace {

// kz checks no revocation lists, so this code is free. Unlike a private one, it gives the alert certificate_expired.
constexpr int kExpiredTrustAnchor = X509_V_ERR_CRL_HAS_EXPIRED;

std::string lower_case_text(const ASN1_STRING* value) {
  unsigned char* utf8 = nullptr;
  const int size = ASN1_STRING_to_UTF8(&utf8, value);
  if (size < 0) return {};
  std::string out = lower({reinterpret_cast<const char*>(utf8), static_cast<size_t>(size)});
  OPENSSL_free(utf8);
  return out;
}

std::string most_specific_common_name(X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  int last = -1;
  for (int next; (next = X509_NAME_get_index_by_NID(subject, NID_commonName, last)) >= 0;) last = next;
  return last < 0 ? "" : lower_case_text(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, last)));
}

bool matches_dns_name(std::string_view host, std::string_view pattern) {
  const size_t star = pattern.find('*'), dot = pattern.find('.');
  if (star == std::string_view::npos) return host == pattern;
  if (dot == std::string_view::npos || star > dot || dot + 1 == pattern.size()) return false;
  const std::string_view before = pattern.substr(0, star), after = pattern.substr(star + 1);
  if (host.size() < before.size() + after.size() || !host.starts_with(before) || !host.ends_with(after)) return false;
  return !host.substr(before.size(), host.size() - before.size() - after.size()).contains('.');
}

// Returns the first certificate in the trust store that has this subject and satisfies the predicate, or null.
template <class Predicate>
Certificate find_trusted(X509_STORE_CTX* chain, const X509_NAME* subject, Predicate predicate) {
  STACK_OF(X509)* const trusted = X509_STORE_CTX_get1_certs(chain, subject);
  Certificate found;
  for (int i = 0; !found && i < sk_X509_num(trusted); ++i) {
    X509* const candidate = sk_X509_value(trusted, i);
    if (predicate(candidate) && X509_up_ref(candidate) == 1) found.reset(candidate);
  }
  sk_X509_pop_free(trusted, X509_free);
  return found;
}

bool is_in_trust_store(X509_STORE_CTX* chain, const X509* certificate) {
  const auto same = [certificate](const X509* trusted) { return X509_cmp(trusted, certificate) == 0; };
  return find_trusted(chain, X509_get_subject_name(certificate), same) != nullptr;
}

// Whether `issuer` is valid now and has signed `certificate`.
bool is_current_signer(X509* issuer, X509* certificate) {
  ERR_set_mark();  // a wrong candidate is no error of the handshake
  const bool result = X509_cmp_timeframe(nullptr, X509_get0_notBefore(issuer), X509_get0_notAfter(issuer)) == 0 &&
                      X509_check_issued(issuer, certificate) == X509_V_OK &&
                      X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
  ERR_pop_to_mark();
  return result;
}

// A CA that gets a new key often keeps its name. Without key identifiers, OpenSSL tries only one of the two.
int find_trusted_issuer(X509** issuer, X509_STORE_CTX* chain, X509* certificate) {
  const int status = X509_STORE_CTX_get1_issuer(issuer, chain, certificate);
  if (status != 1) return status;
  Certificate other = find_trusted(chain, X509_get_issuer_name(certificate), [&](X509* candidate) {
    return X509_cmp(candidate, *issuer) != 0 && is_current_signer(candidate, certificate);
  });
  if (other && !is_current_signer(*issuer, certificate)) X509_free(std::exchange(*issuer, other.release()));
  return 1;
}

// OpenSSL also takes keyCertSign or a Netscape type for the mark of a trusted CA. Version 1 has no extensions.
bool is_marked_as_ca(X509* certificate) {
  constexpr int kByBasicConstraints = 1, kSelfSignedVersion1 = 3;
  const int kind = X509_check_ca(certificate);
  return kind == kByBasicConstraints || kind == kSelfSignedVersion1;
}

// Source: jdk.certpath.disabledAlgorithms.
bool has_short_key(const X509* certificate) {
  const EVP_PKEY* const key = X509_get0_pubkey(certificate);
  if (key == nullptr) return true;
  const bool elliptic = EVP_PKEY_is_a(key, "EC") || EVP_PKEY_is_a(key, "ED25519") || EVP_PKEY_is_a(key, "ED448");
  return EVP_PKEY_get_bits(key) < (elliptic ? 224 : 1024);
}

// Java 17 verifies signatures on three curves only. Source: ECDSAOperations.java and ECOperations.java.
bool has_unsupported_curve(const X509* signer) {
  const EVP_PKEY* const key = X509_get0_pubkey(signer);
  if (key == nullptr || !EVP_PKEY_is_a(key, "EC")) return false;
  char curve[64] = "";
  EVP_PKEY_get_group_name(key, curve, sizeof curve, nullptr);
  constexpr int kSupported[] = {NID_X9_62_prime256v1, NID_secp384r1, NID_secp521r1};
  return std::ranges::count(kSupported, OBJ_txt2nid(curve)) == 0;
}

// OpenSSL takes a certificate that has the name of its CA, and no key identifiers, for self-signed. It then checks
// neither the signature nor the CA, so this function does.
bool is_signed_by_ca_of_same_name(X509_STORE_CTX* chain, X509* peer) {
  constexpr int kSecurityBitsMin = 80;  // of OpenSSL's security level 1, which excludes SHA-1 and MD5
  int bits = 0;
  if (X509_get_signature_info(peer, nullptr, nullptr, &bits, nullptr) != 1 || bits < kSecurityBitsMin) return false;
  const auto is_its_ca = [peer](X509* ca) {
    return is_marked_as_ca(ca) && !has_short_key(ca) && !has_unsupported_curve(ca) &&
           X509_get_ext_by_NID(ca, NID_name_constraints, -1) < 0 && is_current_signer(ca, peer);
  };
  return find_trusted(chain, X509_get_issuer_name(peer), is_its_ca) != nullptr;
}

// Whether Java accepts the current certificate despite the error that OpenSSL reports for it.
bool is_ignored_by_java(X509_STORE_CTX* chain) {
  switch (X509_STORE_CTX_get_error(chain)) {
    case X509_V_ERR_INVALID_PURPOSE:  // usage_error() replaces this check
      return true;
    case X509_V_ERR_PATH_LENGTH_EXCEEDED:
    case X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION:
      return X509_STORE_CTX_get_error_depth(chain) >= X509_STORE_CTX_get_num_untrusted(chain);
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
      return is_signed_by_ca_of_same_name(chain, X509_STORE_CTX_get0_cert(chain));
    default:
      return false;
  }
}

bool has_policy_qualifiers(const X509* certificate) {
  const std::unique_ptr<CERTIFICATEPOLICIES, Freed<CERTIFICATEPOLICIES_free>> policies(
      static_cast<CERTIFICATEPOLICIES*>(X509_get_ext_d2i(certificate, NID_certificate_policies, nullptr, nullptr)));
  for (int i = 0; i < sk_POLICYINFO_num(policies.get()); ++i) {
    if (sk_POLICYQUALINFO_num(sk_POLICYINFO_value(policies.get(), i)->qualifiers) > 0) return true;
  }
  return false;
}

// OpenSSL accepts more critical extensions than Java, such as CRL distribution points, without enforcing them.
bool has_unsupported_critical_extension(const X509* certificate) {
  constexpr int kSupported[] = {NID_basic_constraints,    NID_key_usage,        NID_ext_key_usage,
                                NID_subject_alt_name,     NID_name_constraints, NID_policy_constraints,
                                NID_certificate_policies, NID_policy_mappings,  NID_inhibit_any_policy};
  for (int i = -1; (i = X509_get_ext_by_critical(certificate, 1, i)) >= 0;) {
    const int nid = OBJ_obj2nid(X509_EXTENSION_get_object(X509_get_ext(certificate, i)));
    if (std::ranges::count(kSupported, nid) == 0) return true;
    if (nid == NID_certificate_policies && has_policy_qualifiers(certificate)) return true;
  }
  return false;
}

// OpenSSL reports all usages as allowed if the extension is absent.
int usage_error(X509* peer, PeerUsage usage) {
  const bool client = usage == PeerUsage::kClient;
  if (usage == PeerUsage::kServerWithRsaKeyExchange) {
    if ((X509_get_key_usage(peer) & KU_KEY_ENCIPHERMENT) == 0) return X509_V_ERR_INVALID_PURPOSE;
  } else if ((X509_get_key_usage(peer) & KU_DIGITAL_SIGNATURE) == 0) {
    return X509_V_ERR_KEYUSAGE_NO_DIGITAL_SIGNATURE;
  }

  const uint32_t sufficient = client ? XKU_ANYEKU | XKU_SSL_CLIENT : XKU_ANYEKU | XKU_SSL_SERVER | XKU_SGC;
  if ((X509_get_extended_key_usage(peer) & sufficient) == 0) return X509_V_ERR_INVALID_PURPOSE;

  constexpr int kNetscapeClientBit = 0, kNetscapeServerBit = 1;
  const std::unique_ptr<ASN1_BIT_STRING, Freed<ASN1_BIT_STRING_free>> netscape(
      static_cast<ASN1_BIT_STRING*>(X509_get_ext_d2i(peer, NID_netscape_cert_type, nullptr, nullptr)));
  const bool allowed =
      !netscape || ASN1_BIT_STRING_get_bit(netscape.get(), client ? kNetscapeClientBit : kNetscapeServerBit) == 1;
  return allowed ? X509_V_OK : X509_V_ERR_INVALID_PURPOSE;
}

// Returns why Java rejects the current certificate although OpenSSL accepts it, or X509_V_OK.
int java_only_error(X509_STORE_CTX* chain, PeerUsage usage) {
  const int depth = X509_STORE_CTX_get_error_depth(chain);
  X509* const certificate = sk_X509_value(X509_STORE_CTX_get0_chain(chain), depth);
  if (has_short_key(certificate)) return depth == 0 ? X509_V_ERR_EE_KEY_TOO_SMALL : X509_V_ERR_CA_KEY_TOO_SMALL;
  const bool is_anchor = depth >= X509_STORE_CTX_get_num_untrusted(chain);
  if (!is_anchor && has_unsupported_critical_extension(certificate)) return X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION;
  if (depth == 0) return usage_error(certificate, usage);
  if (has_unsupported_curve(certificate)) return X509_V_ERR_UNSUPPORTED_SIGNATURE_ALGORITHM;
  return is_marked_as_ca(certificate) ? X509_V_OK : X509_V_ERR_INVALID_CA;
}

// The errors that count even if the peer's certificate is in the trust store.
bool is_about_own_dates_or_key(int error, int depth) {
  constexpr int kErrors[] = {X509_V_ERR_CERT_HAS_EXPIRED,
                             kExpiredTrustAnchor,
                             X509_V_ERR_CERT_NOT_YET_VALID,
                             X509_V_ERR_ERROR_IN_CERT_NOT_BEFORE_FIELD,
                             X509_V_ERR_ERROR_IN_CERT_NOT_AFTER_FIELD,
                             X509_V_ERR_EE_KEY_TOO_SMALL};
  return depth == 0 && std::ranges::count(kErrors, error) > 0;
}

}  // namespace

void use_java_path_building(X509_STORE* store) {
  X509_STORE_set_get_issuer(store, &find_trusted_issuer);
  X509_STORE_set_flags(store, X509_V_FLAG_POLICY_CHECK);
  X509_VERIFY_PARAM_add0_policy(X509_STORE_get0_param(store), OBJ_nid2obj(NID_any_policy));
}

bool apply_java_rules(bool accepted, X509_STORE_CTX* chain, PeerUsage usage) {
  const int error = accepted ? java_only_error(chain, usage) : X509_STORE_CTX_get_error(chain);
  const bool passes = (accepted ? error == X509_V_OK : is_ignored_by_java(chain)) ||
                      (!is_about_own_dates_or_key(error, X509_STORE_CTX_get_error_depth(chain)) &&
                       is_in_trust_store(chain, X509_STORE_CTX_get0_cert(chain)));
  X509_STORE_CTX_set_error(chain, passes ? X509_V_OK : error);
  return passes;
}

void mark_expired_trust_anchor(X509_STORE_CTX* chain) {
  if (X509_STORE_CTX_get_error(chain) != X509_V_ERR_CERT_HAS_EXPIRED) return;
  if (is_in_trust_store(chain, X509_STORE_CTX_get_current_cert(chain))) {
    X509_STORE_CTX_set_error(chain, kExpiredTrustAnchor);
  }
}

const char* verify_error_text(long code) {
  if (code == kExpiredTrustAnchor) {
    return "certificate has expired; it is in the trust store, where Apache's programs ignore its dates but kz does "
           "not, so renew it";
  }
  if (code != X509_V_ERR_CA_MD_TOO_WEAK) return X509_verify_cert_error_string(code);
  return "a certificate in the chain is signed with SHA-1 or MD5, which can be forged; have it reissued with SHA-256, "
         "or set KZ_TLS_ALLOW_SHA1=true to accept SHA-1 in a test environment";
}

bool certificate_names_host(X509* certificate, const std::string& host, CommonNameRule rule) {
  const int by_address = X509_check_ip_asc(certificate, host.c_str(), 0);
  if (by_address == 1) return true;
  const bool numeric = by_address != -2;  // -2: not an IP address
  const std::string name = lower(host.ends_with('.') ? host.substr(0, host.size() - 1) : host);
  const std::unique_ptr<GENERAL_NAMES, Freed<GENERAL_NAMES_free>> alternatives(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  bool has_dns_name = false, has_address = false;
  for (int i = 0; i < sk_GENERAL_NAME_num(alternatives.get()); ++i) {
    const GENERAL_NAME& alternative = *sk_GENERAL_NAME_value(alternatives.get(), i);
    has_address = has_address || alternative.type == GEN_IPADD;
    if (alternative.type != GEN_DNS) continue;
    has_dns_name = true;
    if (!numeric && matches_dns_name(name, lower_case_text(alternative.d.dNSName))) return true;
  }
  if (name.empty() || has_dns_name || (rule == CommonNameRule::kWithoutDnsNames ? numeric : has_address)) return false;
  const std::string common_name = most_specific_common_name(certificate);
  return numeric ? name == common_name : matches_dns_name(name, common_name);
}

}  // namespace kz::tls
