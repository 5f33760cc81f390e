// Derives the host in a server's Kerberos principal as Java does. The library's own rules (rdns) would select other
// principals than the ones that Java's clients work with. These functions block on DNS.
// Source: sun.security.krb5.PrincipalName (OpenJDK 17); SaslServerPrincipal (ZooKeeper 3.9.5).
#pragma once
#include <string>
#include <vector>

#include "core/sasl/kerberos_login.h"
#include "core/text/host_port.h"

namespace kz::net {

// The name from a reverse lookup of the host's address, if that name resolves to the address. Otherwise `host`.
std::string canonical_host_name(const std::string& host);

// This machine's name, with the domain that its canonical name adds. Java's getCanonicalHostName also takes an
// unrelated name such as localhost, which other machines cannot use. Only the first call blocks.
const std::string& qualified_machine_name();

// Replaces each server that resolves with the canonical names of all its addresses (KIP-235). An address without such a
// name stands for itself.
std::vector<HostPort> canonical_servers(const std::vector<HostPort>& servers);

// `server` is the name or address that the client connects to. With `complete_short_name`, a name is replaced with a
// canonical name that starts with it. The result is in lower case.
std::string service_host(const sasl::KerberosService& service, const std::string& server, bool complete_short_name);

}  // namespace kz::net
