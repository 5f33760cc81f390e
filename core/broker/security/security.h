// Security: the broker's authentication and authorization state, shared by sessions and request handlers.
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
  // Checks whether a listener can switch to new key and trust stores. Returns an error message, or an empty string.
  using StoreCheck = std::function<std::string(const BrokerConfigs& now, const BrokerConfigs& wanted,
                                               const zk::JaasFile&, const Endpoint&)>;
  struct Config {
    RandomBytes random{};
    zk::JaasFile jaas{};                             // from java.security.auth.login.config
    std::optional<Authorizer::Config> authorizer{};  // nullopt allows all requests
    StoreCheck unusable_store{};                     // may be null if there is no file system
  };
  explicit Security(Config config)
      : random(std::move(config.random)),
        jaas(std::move(config.jaas)),
        unusable_store(std::move(config.unusable_store)),
        authorizer_(config.authorizer ? std::make_unique<Authorizer>(std::move(*config.authorizer)) : nullptr) {}

  const RandomBytes random;
  const zk::JaasFile jaas;
  const StoreCheck unusable_store;

  // Null if no authorizer is configured.
  Authorizer* authorizer() const { return authorizer_.get(); }

  Credentials& credentials() { return credentials_; }

  // The settings apply to new connections only.
  void set_listener(const std::string& name, ListenerSecurity settings) {
    auto shared = std::make_shared<const ListenerSecurity>(std::move(settings));
    listeners_.with([&](auto& listeners) { listeners[name] = std::move(shared); });
  }
  // Returns null if no settings are installed for the listener.
  std::shared_ptr<const ListenerSecurity> listener(const std::string& name) const {
    return listeners_.with([&](const auto& listeners) {
      const auto it = listeners.find(name);
      return it == listeners.end() ? nullptr : it->second;
    });
  }

  // The token issuers whose keys are fetched over HTTP, by URL.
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
