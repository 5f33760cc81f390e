// Source: OpenSSL's provider(7), provider-cipher(7).
#include "core/tls/rc2.h"

#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <openssl/provider.h>
#include <openssl/rc2.h>

#include <algorithm>
#include <array>
#include <memory>

// OpenSSL's RC2 functions are deprecated in favor of the legacy provider.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

namespace kz::tls {
namespace {

constexpr size_t kRc2Block = RC2_BLOCK, kRc2KeyBytes = 5;

struct Rc2Decryption {
  RC2_KEY key;
  std::array<unsigned char, kRc2Block> iv;
  std::array<unsigned char, kRc2Block> pending;  // held back until more input arrives, because the last block is padded
  size_t pending_bytes = 0;
};

Rc2Decryption& rc2(void* context) { return *static_cast<Rc2Decryption*>(context); }

void* rc2_new(void*) { return new Rc2Decryption; }
void rc2_free(void* context) { delete &rc2(context); }

int rc2_init(void* context, const unsigned char* key, size_t key_size, const unsigned char* iv, size_t iv_size,
             const OSSL_PARAM*) {
  Rc2Decryption& d = rc2(context);
  d.pending_bytes = 0;
  if (key != nullptr) {
    if (key_size != kRc2KeyBytes) return 0;
    RC2_set_key(&d.key, kRc2KeyBytes, key, 8 * kRc2KeyBytes);
  }
  if (iv != nullptr) {
    if (iv_size != kRc2Block) return 0;
    std::copy_n(iv, kRc2Block, d.iv.begin());
  }
  return 1;
}

int rc2_update(void* context, unsigned char* out, size_t* out_size, size_t out_capacity, const unsigned char* in,
               size_t in_size) {
  Rc2Decryption& d = rc2(context);
  *out_size = 0;
  while (in_size > 0) {
    if (d.pending_bytes == kRc2Block) {
      if (*out_size + kRc2Block > out_capacity) return 0;
      RC2_cbc_encrypt(d.pending.data(), out + *out_size, kRc2Block, &d.key, d.iv.data(), RC2_DECRYPT);
      *out_size += kRc2Block;
      d.pending_bytes = 0;
    }
    const size_t step = std::min(in_size, kRc2Block - d.pending_bytes);
    std::copy_n(in, step, d.pending.begin() + d.pending_bytes);
    d.pending_bytes += step;
    in += step;
    in_size -= step;
  }
  return 1;
}

int rc2_final(void* context, unsigned char* out, size_t* out_size, size_t out_capacity) {
  Rc2Decryption& d = rc2(context);
  if (d.pending_bytes != kRc2Block) return 0;
  std::array<unsigned char, kRc2Block> last;
  RC2_cbc_encrypt(d.pending.data(), last.data(), kRc2Block, &d.key, d.iv.data(), RC2_DECRYPT);
  const size_t padding = last.back();
  if (padding == 0 || padding > kRc2Block || kRc2Block - padding > out_capacity) return 0;
  if (!std::all_of(last.end() - static_cast<ptrdiff_t>(padding), last.end(), [&](auto c) { return c == padding; })) {
    return 0;
  }
  *out_size = kRc2Block - padding;
  std::copy_n(last.begin(), *out_size, out);
  return 1;
}

int rc2_params(OSSL_PARAM* params) {
  const auto set = [&](const char* name, size_t value) {
    OSSL_PARAM* const wanted = OSSL_PARAM_locate(params, name);
    return wanted == nullptr || OSSL_PARAM_set_size_t(wanted, value) == 1;
  };
  OSSL_PARAM* const mode = OSSL_PARAM_locate(params, OSSL_CIPHER_PARAM_MODE);
  return set(OSSL_CIPHER_PARAM_BLOCK_SIZE, kRc2Block) && set(OSSL_CIPHER_PARAM_KEYLEN, kRc2KeyBytes) &&
         set(OSSL_CIPHER_PARAM_IVLEN, kRc2Block) &&
         (mode == nullptr || OSSL_PARAM_set_uint(mode, EVP_CIPH_CBC_MODE) == 1);
}

int rc2_context_params(void*, OSSL_PARAM* params) { return rc2_params(params); }

template <class F>
OSSL_DISPATCH dispatch(int id, F* function) {
  return {id, reinterpret_cast<void (*)()>(function)};
}

const OSSL_ALGORITHM* rc2_algorithms(void*, int operation, int* no_cache) {
  static const OSSL_DISPATCH functions[] = {dispatch(OSSL_FUNC_CIPHER_NEWCTX, rc2_new),
                                            dispatch(OSSL_FUNC_CIPHER_FREECTX, rc2_free),
                                            dispatch(OSSL_FUNC_CIPHER_DECRYPT_INIT, rc2_init),
                                            dispatch(OSSL_FUNC_CIPHER_UPDATE, rc2_update),
                                            dispatch(OSSL_FUNC_CIPHER_FINAL, rc2_final),
                                            dispatch(OSSL_FUNC_CIPHER_GET_PARAMS, rc2_params),
                                            dispatch(OSSL_FUNC_CIPHER_GET_CTX_PARAMS, rc2_context_params),
                                            {0, nullptr}};
  static const OSSL_ALGORITHM algorithms[] = {{SN_rc2_40_cbc, "provider=kz", functions, nullptr},
                                              {nullptr, nullptr, nullptr, nullptr}};
  *no_cache = 0;
  return operation == OSSL_OP_CIPHER ? algorithms : nullptr;
}

int rc2_provider(const OSSL_CORE_HANDLE*, const OSSL_DISPATCH*, const OSSL_DISPATCH** out, void** context) {
  static const OSSL_DISPATCH functions[] = {dispatch(OSSL_FUNC_PROVIDER_QUERY_OPERATION, rc2_algorithms), {0, nullptr}};
  static char any;
  *out = functions;
  *context = &any;
  return 1;
}

}  // namespace

void add_rc2(OSSL_LIB_CTX* library) {
  OSSL_PROVIDER_add_builtin(library, "kz", rc2_provider);
  OSSL_PROVIDER_load(library, "kz");
}

}  // namespace kz::tls

#pragma GCC diagnostic pop
