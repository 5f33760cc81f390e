// How to reach a Schema Registry, from the client properties of Confluent's serializers: schema.registry.url,
// basic.auth.credentials.source, basic.auth.user.info, bearer.auth.token, proxy.host, proxy.port and
// schema.registry.ssl.*.
#pragma once
#include <string>
#include <vector>

#include "cmd/kafka_client/client_config.h"
#include "core/base/failure.h"
#include "net/http/http_client.h"

namespace kz::cmd {

// One URL of a registry. Immutable.
class SchemaRegistry {
 public:
  // Returns one for each URL, in the order to try them, or none if no URL is set. `urls` overrides schema.registry.url
  // unless it is empty. Reads the key stores. Errors do not contain passwords.
  static Fallible<std::vector<SchemaRegistry>> configure(ClientConfig config, std::string urls = {});

  // A GET request for a path such as "/subjects".
  net::HttpClient::Request request(const std::string& path) const;
  // Turns HttpClient's error into a reason for the user.
  std::string failure_text(const Failure& error) const;
  // Whether other requests would fail in the same way.
  static bool is_outage(const Failure& error);

 private:
  std::string name_;  // the URL without credentials
  net::HttpClient::Request base_;
};

}  // namespace kz::cmd
