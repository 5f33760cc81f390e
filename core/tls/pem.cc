#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "core/base/failure.h"
#include "core/bytes/base64.h"
#include "core/tls/store_formats.h"

namespace kz::tls {
namespace {

struct PemBlock {
  std::string_view label;  // "CERTIFICATE"
  std::string_view body;
};

Fallible<std::vector<PemBlock>> pem_blocks(std::string_view text) {
  constexpr std::string_view kBegin = "-----BEGIN ", kDashes = "-----";
  std::vector<PemBlock> out;
  for (size_t begin; (begin = text.find(kBegin)) != std::string_view::npos;) {
    text.remove_prefix(begin + kBegin.size());
    const size_t label_end = text.find(kDashes);
    const size_t end =
        label_end == std::string_view::npos ? label_end : text.find("-----END ", label_end + kDashes.size());
    if (end == std::string_view::npos) return failure("a PEM block has no -----END line");
    out.push_back({text.substr(0, label_end), text.substr(0, end).substr(label_end + kDashes.size())});
    text.remove_prefix(end);
  }
  return out;
}

std::string without_space(std::string_view body) {
  std::string out(body);
  std::erase_if(out, [](char c) { return static_cast<unsigned char>(c) <= ' '; });
  return out;
}

Fallible<PrivateKey> pem_key(const PemBlock& block, std::string password) {
  // OpenSSL requires line breaks, so rewrap the body. A body with headers (Proc-Type:, DEK-Info:) must be left as it
  // is.
  std::string body(block.body);
  if (!body.contains(':')) {
    const std::string digits = without_space(block.body);
    body = "\n";
    for (size_t at = 0; at < digits.size(); at += 64) body += digits.substr(at, 64) + "\n";
  }
  const std::string text = fmt::format("-----BEGIN {0}-----{1}-----END {0}-----\n", block.label, body);
  const std::unique_ptr<BIO, Freed<BIO_free_all>> in(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  // Passing a password, even an empty one, stops OpenSSL from prompting on the terminal.
  PrivateKey key(PEM_read_bio_PrivateKey(in.get(), nullptr, nullptr, password.data()));
  if (key) return key;
  const bool encrypted = block.label.starts_with("ENCRYPTED") || block.body.contains("ENCRYPTED");
  return failure(fmt::format(
      "the private key cannot be read: {}{}", take_openssl_error(),
      encrypted ? "; check the password. Obsolete key encryption (DES, RC2, RC4) is not supported; convert such a "
                  "key: openssl pkcs8 -topk8 -v2 aes-256-cbc -provider legacy -provider default"
                : ""));
}

}  // namespace

Fallible<StoreContent> read_pem(std::string_view text, const std::optional<std::string>& key_password) {
  KZ_TRY(const std::vector<PemBlock> blocks, pem_blocks(text));
  StoreContent out;
  KeyEntry entry;
  for (const PemBlock& block : blocks) {
    if (block.label == "CERTIFICATE" || block.label == "X509 CERTIFICATE") {
      Certificate certificate = parse_certificate(from_base64(without_space(block.body)).value_or(""));
      if (!certificate) {
        ERR_clear_error();
        return failure(fmt::format("PEM certificate number {} is malformed", out.trusted.size() + 1));
      }
      out.trusted.push_back(share(certificate.get()));
      entry.chain.push_back(std::move(certificate));
    } else if (block.label.ends_with("PRIVATE KEY") && key_password && !entry.key) {
      KZ_TRY(entry.key, pem_key(block, *key_password));
    }
  }
  if (out.trusted.empty()) return failure("no PEM certificate found");
  if (entry.key) out.keys.push_back(std::move(entry));
  return out;
}

}  // namespace kz::tls
