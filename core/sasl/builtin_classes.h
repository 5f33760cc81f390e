// Recognizes Kafka's bundled security plugin classes, which kz implements natively. Source: SaslChannelBuilder.java and
// LoginManager.java @ 3.4.0. Pure functions.
#pragma once
#include <string_view>

namespace kz::sasl {

// The configuration keys that name such a class.
inline constexpr const char* kPluginClassKeys[] = {
    "principal.builder.class",           "ssl.engine.factory.class",           "sasl.server.callback.handler.class",
    "sasl.login.callback.handler.class", "sasl.client.callback.handler.class", "sasl.login.class"};

// key: one of kPluginClassKeys, without a listener or mechanism prefix.
bool is_builtin_class(std::string_view key, std::string_view class_name);

}  // namespace kz::sasl
