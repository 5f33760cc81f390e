// Linked only into the static binary, which runs on systems whose glibc and directory layout differ from the build
// machine's. It prevents loading the host's shared libraries, and locates the host's CA certificates.
#include <dlfcn.h>
#include <nss.h>
#include <openssl/x509.h>
#include <unistd.h>

#include <cstdlib>
#include <initializer_list>

// OpenSSL calls this to load the modules named in its configuration, and continues without them.
void* dlopen(const char*, int) noexcept { return nullptr; }

namespace {

// NSS sources other than files and DNS are shared libraries built for the host's glibc.
void look_up_without_modules() {
  __nss_configure_lookup("hosts", "files dns");
  __nss_configure_lookup("passwd", "files");
}

// OpenSSL's built-in location of the trusted CA certificates is Debian's. Try those of other distributions.
void find_certificates() {
  const bool named = std::getenv(X509_get_default_cert_file_env()) != nullptr ||
                     std::getenv(X509_get_default_cert_dir_env()) != nullptr;
  if (named || ::access(X509_get_default_cert_dir(), R_OK) == 0 || ::access(X509_get_default_cert_file(), R_OK) == 0) {
    return;
  }
  for (const char* file : {"/etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu, Alpine, Arch
                           "/etc/pki/tls/certs/ca-bundle.crt",    // Red Hat
                           "/etc/ssl/ca-bundle.pem"}) {           // SUSE
    if (::access(file, R_OK) != 0) continue;
    ::setenv(X509_get_default_cert_file_env(), file, 0);
    return;
  }
}

[[gnu::constructor]] void prepare() {
  look_up_without_modules();
  find_certificates();
}

}  // namespace
