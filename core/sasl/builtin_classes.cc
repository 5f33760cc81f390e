#include "core/sasl/builtin_classes.h"

#include <algorithm>
#include <utility>

namespace kz::sasl {

bool is_builtin_class(std::string_view key, std::string_view class_name) {
  constexpr std::string_view kPackage = "org.apache.kafka.common.security.";
  constexpr std::string_view kServer = "sasl.server.callback.handler.class",
                             kLogin = "sasl.login.callback.handler.class",
                             kClient = "sasl.client.callback.handler.class";
  constexpr std::pair<std::string_view, std::string_view> kClasses[] = {
      {"principal.builder.class", "authenticator.DefaultKafkaPrincipalBuilder"},
      {"principal.builder.class", "auth.DefaultPrincipalBuilder"},  // until 2.8
      {"ssl.engine.factory.class", "ssl.DefaultSslEngineFactory"},
      {"sasl.login.class", "authenticator.DefaultLogin"},
      {"sasl.login.class", "oauthbearer.internals.OAuthBearerRefreshingLogin"},
      {kServer, "plain.internals.PlainServerCallbackHandler"},
      {kServer, "oauthbearer.OAuthBearerValidatorCallbackHandler"},
      {kServer, "oauthbearer.secured.OAuthBearerValidatorCallbackHandler"},
      {kServer, "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"},
      {kLogin, "authenticator.AbstractLogin$DefaultLoginCallbackHandler"},
      {kLogin, "oauthbearer.OAuthBearerLoginCallbackHandler"},
      {kLogin, "oauthbearer.secured.OAuthBearerLoginCallbackHandler"},
      {kLogin, "oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler"},
      {kClient, "authenticator.SaslClientCallbackHandler"},
      {kClient, "oauthbearer.internals.OAuthBearerSaslClientCallbackHandler"},
  };
  return class_name.starts_with(kPackage) &&
         std::ranges::find(kClasses, std::pair(key, class_name.substr(kPackage.size()))) != std::end(kClasses);
}

}  // namespace kz::sasl
