// Security: the broker's authentication and authorization state, shared by sessions and request handlers.
// Thread-safe.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/guarded.h"
#include "core/broker/security/authenticator.h"
#include "core/broker/security/authorizer.h"
#include "core/broker/security/credentials.h"
#include "core/broker/security/listener_security.h"

namespace kz::broker {

class Security {
 public:
  // A change of the broker's configuration, and the listeners whose security settings it affects.
  struct StoreChange {
    std::shared_ptr<const BrokerConfigs> now, wanted;
    std::vector<Endpoint> listeners;
  };
  // The host loads key stores, trust stores and keytabs. These functions and their callbacks run on the executor of the
  // ZooKeeper session. A callback is never called if a file does not respond. Both are null if there is no file system.
  struct Stores {
    // Checks whether the listeners can switch to the wanted files.
    std::function<void(StoreChange, std::move_only_function<void(Fallible<void>)>)> check{};
    // Waits until the listeners have loaded the files of the current configuration.
    std::function<void(std::move_only_function<void()>)> when_loaded{};
  };
  struct Config {
    RandomBytes random{};
    zk::JaasFile jaas{};                             // from java.security.auth.login.config
    std::optional<Authorizer::Config> authorizer{};  // nullopt allows all requests
    Stores stores{};
  };
  explicit Security(Config config)
      : random(std::move(config.random)),
        jaas(std::move(config.jaas)),
        stores(std::move(config.stores)),
        authorizer_(config.authorizer ? std::make_unique<Authorizer>(std::move(*config.authorizer)) : nullptr) {}

  const RandomBytes random;
  const zk::JaasFile jaas;
  const Stores stores;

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
