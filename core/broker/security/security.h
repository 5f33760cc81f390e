// Security: what a broker's sessions and handlers need to know of who its clients are and what they may do.
// Thread-safe.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/guarded.h"
#include "core/broker/security/authenticator.h"
#include "core/broker/security/authorizer.h"
#include "core/broker/security/credentials.h"
#include "core/broker/security/listener_security.h"

namespace kz::broker {

class Security {
 public:
  // Why a listener cannot change over to the keys and certificates that are wanted; empty: it can.
  using StoreCheck = std::function<std::string(const BrokerConfigs& now, const BrokerConfigs& wanted,
                                               const zk::JaasFile&, const Endpoint&)>;
  struct Config {
    RandomBytes random{};
    zk::JaasFile jaas{};                             // of java.security.auth.login.config
    std::optional<Authorizer::Config> authorizer{};  // nothing: everybody may do everything
    StoreCheck unusable_store{};                     // null: there are no files
  };
  explicit Security(Config config)
      : random(std::move(config.random)),
        jaas(std::move(config.jaas)),
        unusable_store(std::move(config.unusable_store)),
        authorizer_(config.authorizer ? std::make_unique<Authorizer>(std::move(*config.authorizer)) : nullptr) {}

  const RandomBytes random;
  const zk::JaasFile jaas;
  const StoreCheck unusable_store;

  // Null: everybody may do everything.
  Authorizer* authorizer() const { return authorizer_.get(); }

  Credentials& credentials() { return credentials_; }

  // For connections that open from now on.
  void set_listener(const std::string& name, ListenerSecurity settings) {
    auto shared = std::make_shared<const ListenerSecurity>(std::move(settings));
    listeners_.with([&](auto& listeners) { listeners[name] = std::move(shared); });
  }
  // Null: a listener that knows nobody.
  std::shared_ptr<const ListenerSecurity> listener(const std::string& name) const {
    return listeners_.with([&](const auto& listeners) {
      const auto it = listeners.find(name);
      return it == listeners.end() ? nullptr : it->second;
    });
  }

  // Whose keys are read over the network.
  std::map<std::string, TokenIssuer> remote_issuers() const {
    return listeners_.with([](const auto& listeners) {
      std::map<std::string, TokenIssuer> out;
      for (const auto& [name, listener] : listeners) {
        if (listener->issuer && listener->issuer->keys_url.starts_with("http")) {
          out.emplace(listener->issuer->keys_url, *listener->issuer);
        }
      }
      return out;
    });
  }

 private:
  const std::unique_ptr<Authorizer> authorizer_;
  Credentials credentials_;
  Guarded<std::map<std::string, std::shared_ptr<const ListenerSecurity>>> listeners_;
};

}  // namespace kz::broker
