// The OAuth endpoints that this process may use. The list keeps a principal that may alter the configuration from
// making the broker read other files or contact other servers (CVE-2025-27817). Thread-safe.
// Source: ConfigurationUtils.throwIfURLIsNotAllowed @ 3.9.1.
#pragma once
#include <string>
#include <string_view>

#include "core/base/failure.h"
#include "core/zk/config/jvm_flags.h"

namespace kz::cmd {

// Reads the list from the system property org.apache.kafka.sasl.oauthbearer.allowed.urls. Without that property, all
// URLs are allowed. A list that was read earlier stays in effect.
void restrict_oauth_urls(const zk::SystemProperties& properties);

// Fails unless `url`, the value of the configuration key `key`, is allowed. URLs are compared as text.
Fallible<void> check_oauth_url(std::string_view key, const std::string& url);

}  // namespace kz::cmd
