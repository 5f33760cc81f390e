// Formats and validates distinguished names like Java's X500Principal. They are the ids of ZooKeeper's x509 scheme.
// Source: sun.security.x509.X500Name, RDN and AVA (OpenJDK 17); RFC 2253.
#pragma once
#include <openssl/x509.h>

#include <string>
#include <string_view>

namespace kz::tls {

// X500Principal.getName(): "CN=server,OU=db,O=Example", with the RDNs in reverse order.
std::string x500_name(const X509_NAME* name);
// Whether the X500Principal(String) constructor would accept the text.
bool valid_x500_name(std::string_view text);

}  // namespace kz::tls
