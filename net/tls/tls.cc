#include "net/tls/tls.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "core/tls/certificate_rules.h"

namespace kz::net {
namespace {

constexpr size_t kRecord = 16384;            // the maximum payload of a TLS record
constexpr int kControlMessagesPerRead = 32;  // limits key updates and similar messages per receive() call
constexpr Error kEndOfStream{Errc::kDisconnected, "end of stream"};

std::string subject_of(const X509* certificate) {
  if (!certificate) return {};
  const std::unique_ptr<BIO, decltype(&BIO_free_all)> out(BIO_new(BIO_s_mem()), &BIO_free_all);
  X509_NAME_print_ex(out.get(), X509_get_subject_name(certificate), 0, XN_FLAG_RFC2253);
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<size_t>(size)};
}

}  // namespace

TlsTransport::TlsTransport(const TlsContext& context, int fd) : socket_(fd), ssl_(SSL_new(context.get())) {
  BIO* const bio = socket_.make_bio();
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_app_data(ssl_, this);
  SSL_set_verify(ssl_, SSL_get_verify_mode(ssl_), &record_rejected_subject);
  if (context.side() == TlsSide::kServer) {
    SSL_set_accept_state(ssl_);
  } else {
    SSL_set_connect_state(ssl_);
  }
}

// Saves the subject for the log, because OpenSSL discards a certificate that it rejects.
int TlsTransport::record_rejected_subject(int accepted, X509_STORE_CTX* chain) {
  if (TlsContext::verify(accepted, chain) == 1) return 1;
  const int index = SSL_get_ex_data_X509_STORE_CTX_idx();
  auto* const self =
      static_cast<TlsTransport*>(SSL_get_app_data(static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, index))));
  self->rejected_subject_ = subject_of(X509_STORE_CTX_get0_cert(chain));
  return 0;
}

Error TlsTransport::error_of(int why) {
  const unsigned long code = ERR_peek_error();
  ERR_clear_error();
  Error e = kEndOfStream;
  if (why == SSL_ERROR_SYSCALL && socket_.failure()) {
    e = *socket_.failure();
  } else if (why == SSL_ERROR_SSL &&
             !(ERR_GET_LIB(code) == ERR_LIB_SSL && ERR_GET_REASON(code) == SSL_R_UNEXPECTED_EOF_WHILE_READING)) {
    const int reason = ERR_GET_REASON(code);
    const long verdict = SSL_get_verify_result(ssl_);
    const char* text = ERR_reason_error_string(code);
    // After a bad signature, the first error is that of the crypto library, which only says "EVP lib".
    const bool failed_verification = reason == SSL_R_CERTIFICATE_VERIFY_FAILED || ERR_GET_LIB(code) != ERR_LIB_SSL;
    if (failed_verification && verdict != X509_V_OK) text = tls::verify_error_text(verdict);
    if (reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_HTTP_REQUEST || reason == SSL_R_HTTPS_PROXY_REQUEST) {
      text = kNoTls;
    }
    e = {kTlsRejected, text ? text : "protocol error", reason};
  }
  return broken(e);
}

Error TlsTransport::broken(Error why) {
  failed_ = true;
  failure_ = why;
  read_when_ = Watch::When::kNow;
  return why;
}

void TlsTransport::set_server_name(const std::string& host) { SSL_set_tlsext_host_name(ssl_, host.c_str()); }

Result<TlsTransport::Step> TlsTransport::handshake() {
  KZ_TRY(const size_t left, flush());
  if (left > 0) return Step::kWaitsToWrite;
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_);
  const int why = SSL_get_error(ssl_, result);
  if (why != SSL_ERROR_NONE && why != SSL_ERROR_WANT_READ && why != SSL_ERROR_WANT_WRITE) {
    return std::unexpected(error_of(why));
  }
  if (why == SSL_ERROR_WANT_WRITE || socket_.unsent() > 0) return Step::kWaitsToWrite;
  return why == SSL_ERROR_NONE ? Step::kDone : Step::kWaitsToRead;
}

Result<size_t> TlsTransport::receive(MutableBytes into) {
  if (failed_) return std::unexpected(failure_);
  size_t have = 0;
  int control_messages = 0;  // messages without application data
  ERR_clear_error();
  while (have < into.size()) {
    size_t n = 0;
    const int result = SSL_read_ex(ssl_, into.data() + have, into.size() - have, &n);
    if (result == 1) {
      have += n;
      continue;
    }

    const int why = SSL_get_error(ssl_, result);
    if (why == SSL_ERROR_WANT_READ && socket_.unread() > 0) {
      if (++control_messages < kControlMessagesPerRead) continue;
      read_when_ = Watch::When::kNow;
      return have;
    }
    if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE) {
      // WANT_WRITE means that the response to a key update must be sent before reading can continue.
      read_when_ = why == SSL_ERROR_WANT_READ ? Watch::When::kReadable : Watch::When::kWritable;
      return have;
    }

    // Responses can still be sent after the peer's close_notify, as they can after a TCP half-close.
    const Error e = why == SSL_ERROR_ZERO_RETURN ? kEndOfStream : error_of(why);
    read_when_ = Watch::When::kNow;
    if (have == 0) return std::unexpected(e);
    return have;  // the next call reports the error
  }

  read_when_ = Watch::When::kNow;
  return have;
}

Result<size_t> TlsTransport::send(std::span<const iovec> pieces, bool) {
  if (failed_) return std::unexpected(failure_);

  // Merge small pieces into one record, because each record costs 29 bytes and one encryption.
  static thread_local std::array<std::byte, kRecord> gathered;
  size_t sent = 0, at = 0, skip = 0;  // skip: bytes of pieces[at] already sent
  ERR_clear_error();
  while (at < pieces.size()) {
    if (socket_.full()) {
      KZ_TRY(const size_t left, flush());
      if (left > 0) return sent;
    }

    const auto* data = static_cast<const std::byte*>(pieces[at].iov_base) + skip;
    size_t size = std::min(pieces[at].iov_len - skip, kRecord);
    if (size < kRecord && at + 1 < pieces.size()) {
      size = 0;
      for (size_t i = at, from = skip; i < pieces.size() && size < kRecord; ++i, from = 0) {
        const size_t n = std::min(pieces[i].iov_len - from, kRecord - size);
        std::memcpy(gathered.data() + size, static_cast<const std::byte*>(pieces[i].iov_base) + from, n);
        size += n;
      }
      data = gathered.data();
    }
    if (size == 0) return sent;

    size_t n = 0;
    const int result = SSL_write_ex(ssl_, data, size, &n);
    if (result != 1) {
      const int why = SSL_get_error(ssl_, result);
      if (why == SSL_ERROR_WANT_READ && SSL_is_server(ssl_)) {
        // OpenSSL sends nothing until it has the rest of the handshake message, and waiting for a writable socket would
        // spin. No legitimate client message after the handshake spans two records.
        return std::unexpected(broken({kTlsRejected, "cannot send data while a handshake message is incomplete"}));
      }
      if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE) return sent;
      return std::unexpected(error_of(why));
    }

    sent += n;
    for (; at < pieces.size() && n >= pieces[at].iov_len - skip; ++at, skip = 0) n -= pieces[at].iov_len - skip;
    skip += n;
  }
  return sent;
}

Result<size_t> TlsTransport::flush() {
  if (socket_.unsent() == 0) return size_t{0};
  if (failed_) return std::unexpected(failure_);
  auto left = socket_.push();
  if (left) return left;
  // A TLS 1.3 client sends before the server has checked its certificate. An unread alert then has the real cause.
  if (!SSL_is_server(ssl_) && SSL_is_init_finished(ssl_)) {
    char byte = 0;
    ERR_clear_error();
    if (const int result = SSL_peek(ssl_, &byte, 1); result <= 0) {
      if (const Error why = error_of(SSL_get_error(ssl_, result)); why.code == kTlsRejected)
        return std::unexpected(why);
    }
  }
  return std::unexpected(broken(left.error()));
}

Result<size_t> TlsTransport::send_file(int, int64_t, size_t) {
  return fail(Errc::kInternal, "TLS does not support sendfile");
}

void TlsTransport::send_close_notify() {
  if (failed_ || !SSL_is_init_finished(ssl_)) return;
  SSL_shutdown(ssl_);
  ERR_clear_error();
}

std::string TlsTransport::peer_subject() const {
  return rejected_subject_.empty() ? subject_of(peer_certificate()) : rejected_subject_;
}

}  // namespace kz::net
