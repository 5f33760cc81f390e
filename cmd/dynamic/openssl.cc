// Part of build/kz alone. The system's OpenSSL is loaded when its first function is called: to load it with the program
// is a quarter of the time of a tool that speaks no TLS. Each function that kz calls is defined here, with the type
// that its header gives it, and passes the call on; the build lists their names (tests/tools/openssl_calls.sh).
#define OPENSSL_SUPPRESS_DEPRECATED
#include <dlfcn.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/rand.h>
#include <openssl/rc2.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <cstdio>
#include <cstdlib>

namespace {

// Ends the program as the system's loader would have.
void* found(void* address) {
  if (address != nullptr) return address;
  std::fprintf(stderr, "kz: OpenSSL cannot be loaded: %s; install libssl3, or take the kz of `make release`\n",
               dlerror());
  std::_Exit(127);
}

void* openssl_function(const char* name) {
  // It brings libcrypto with it.
  static void* const library = found(dlopen("libssl.so." OPENSSL_MSTR(OPENSSL_SHLIB_VERSION), RTLD_NOW | RTLD_GLOBAL));
  return found(dlsym(library, name));
}

template <const char* kName, class Function>
struct Later;
template <const char* kName, class Result, class... Arguments>
struct Later<kName, Result(Arguments...)> {
  static Result call(Arguments... arguments) {
    static const auto function = reinterpret_cast<Result (*)(Arguments...)>(openssl_function(kName));
    return function(arguments...);
  }
};

}  // namespace

// An indirect function is the one way to give a template's function a name of C.
#define KZ_OPENSSL_CALL(name)                                                                  \
  static constexpr char kNameOf_##name[] = #name;                                              \
  extern "C" {                                                                                 \
  static decltype(&name) pick_##name() { return Later<kNameOf_##name, decltype(name)>::call; } \
  decltype(name) name __attribute__((ifunc("pick_" #name)));                                   \
  }
#include <openssl_calls.inc>
