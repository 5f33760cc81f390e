// Resolves the authentication settings of zoo.cfg: the available schemes, the enforced schemes and the JAAS users.
// Source: ProviderRegistry, AuthenticationHelper, ServerCnxnFactory.configureSaslLogin, QuorumPeer.initialize @ 3.8.0.
// A function that returns a string returns an error message, or an empty string on success.
#pragma once
#include <string>
#include <string_view>

#include "core/base/failure.h"
#include "core/sasl/gssapi.h"
#include "core/zk/config/config.h"
#include "core/zk/config/jvm_flags.h"

namespace kz::zk {

// Checks that each authProvider.* key names a provider class that kz has built in.
Fallible<void> check_auth_providers(const ZooConfig& config);

// Fills in auth_schemes, the enforced schemes and the super users.
Fallible<void> resolve_auth(ZooConfig& config);

// Loads the SASL users and Kerberos logins from `text`, the content of config.jaas_file. ${name} refers to
// `properties`, and
// ${zookeeper.KEY} to a key of zoo.cfg.
Fallible<void> apply_jaas(ZooConfig& config, std::string_view text, SystemProperties properties = {});

// The id of a Kerberos client in the sasl scheme. Source: SaslServerCallbackHandler @ 3.9.5. If no rule maps the
// principal, Apache uses the authorization id, which the client chooses. Here that is an error. A rule that yields
// the whole principal keeps it, which is also the result of that rule with Apache and an honest client.
Fallible<std::string> kerberos_acl_id(const ZooConfig& config, const sasl::KerberosPeer& peer);

}  // namespace kz::zk
