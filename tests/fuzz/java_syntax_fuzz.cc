// Fuzzes the parsers that replace JDK and Kafka library code: regular expressions, JVM options, container variables,
// unsecured tokens, HTTP responses, proxy properties and secret masking. The first byte selects the parser.
#include "core/base/check.h"
#include "core/config/environment.h"
#include "core/sasl/unsecured_token.h"
#include "core/text/java_regex_syntax.h"
#include "core/text/properties.h"
#include "core/text/unicode.h"
#include "core/zk/config/jvm_flags.h"
#include "core/zk/config/secrets.h"
#include "net/http/http_proxies.h"
#include "net/http/http_response.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz;
  if (size < 1) return 0;
  const std::string text(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0]) {
    case 'r':
      KZ_ASSERT(encode_utf8(decode_utf8(text)) == text);
      (void)to_upper_case(to_lower_case(text));
      (void)translate_java_regex(text.substr(0, 64));  // each \p{..} iterates over all of Unicode
      break;
    case 'o':
      for (const auto syntax :
           {zk::OptionSyntax::kShellWords, zk::OptionSyntax::kQuoted, zk::OptionSyntax::kArgumentFile}) {
        const zk::SystemProperties properties = zk::jvm_properties(zk::split_jvm_options(text, syntax));
        KZ_ASSERT(zk::jvm_properties(zk::split_jvm_options(zk::to_jvm_flags(properties), zk::OptionSyntax::kQuoted)) ==
                  properties);
        (void)zk::expand_properties(text, properties);
      }
      break;
    case 'e':
      (void)config::ignored_variables(zk::split_jvm_options(text, zk::OptionSyntax::kShellWords));
      break;
    case 't':
      (void)sasl::check_unsecured_token(text, {"sub", "scope", {"read"}, 0}, 0);
      (void)sasl::make_unsecured_token(to_map(parse_properties(text).value_or(std::vector<Property>())), 0);
      break;
    case 'h':
      if (net::HttpResponseParser parser;
          !parser.feed(text.substr(0, size / 2)) && !parser.feed(text.substr(size / 2))) {
        (void)parser.finish();
      } else {
        (void)parser.retry_after(0);
        (void)parser.error_reason();
      }
      break;
    case 'p': {
      const auto properties = to_map(parse_properties(text).value_or(std::vector<Property>()));
      const auto proxies = net::HttpProxies::from_properties(properties);
      const auto proxy = proxies.select(true, text.substr(text.rfind('\n') + 1));  // the last line is also the host
      KZ_ASSERT(!proxy || !proxy->host.empty());
      break;
    }
    case 's':
      (void)zk::hide_secrets(text);
      break;
    default:
      break;
  }
  return 0;
}
