#include "net/tls/tls_self_check.h"

#include <openssl/err.h>

#include "core/tls/certificate_rules.h"
#include "core/tls/key_store.h"
#include "net/tls/tls.h"

namespace kz::net {

Fallible<void> try_handshake(const tls::Settings& client, const tls::Settings& server) {
  using Side = std::unique_ptr<SSL, tls::Freed<SSL_free>>;
  KZ_TRY(const auto client_context, TlsContext::make(client, TlsSide::kClient));
  KZ_TRY(const auto server_context, TlsContext::make(server, TlsSide::kServer));

  const Side sides[] = {Side(SSL_new(client_context->get())), Side(SSL_new(server_context->get()))};
  BIO* ends[2] = {};
  constexpr size_t kFlightMax = 1 << 20;
  if (!sides[0] || !sides[1] || BIO_new_bio_pair(&ends[0], kFlightMax, &ends[1], kFlightMax) != 1) {
    return failure("out of memory");
  }
  for (const size_t i : {0u, 1u}) SSL_set_bio(sides[i].get(), ends[i], ends[i]);
  SSL_set_connect_state(sides[0].get());
  SSL_set_accept_state(sides[1].get());

  constexpr size_t kFlights = 8;  // more than any TLS version needs
  for (size_t flight = 0; flight < kFlights; ++flight) {
    SSL* const side = sides[flight % 2].get();
    ERR_clear_error();
    const int result = SSL_do_handshake(side);
    if (result == 1 || SSL_get_error(side, result) == SSL_ERROR_WANT_READ) continue;

    const long verdict = SSL_get_verify_result(side);
    const char* const reason =
        verdict != X509_V_OK ? tls::verify_error_text(verdict) : ERR_reason_error_string(ERR_peek_error());
    ERR_clear_error();
    return failure(reason ? reason : "protocol error");
  }
  return {};
}

}  // namespace kz::net
