// Fuzzes the broker's security parsers: ACLs, ACL change notifications, delegation tokens, SCRAM credentials and
// principal mapping rules. Decoded values must round-trip. The first byte selects the parser.
#include "core/base/check.h"
#include "core/broker/security/acl.h"
#include "core/broker/security/principal_mapper.h"
#include "core/broker/security/token_store.h"
#include "core/sasl/scram.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz;
  using namespace kz::broker;
  if (size < 1) return 0;
  const std::string text(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0]) {
    case 'a':
      if (const auto acls = decode_acls(text)) KZ_ASSERT(*decode_acls(encode_acls(*acls)) == *acls);
      break;
    case 'n':
      if (const auto note = decode_acl_change(text)) KZ_ASSERT(*decode_acl_change(encode_acl_change(*note)) == *note);
      break;
    case 't':
      if (const auto token = decode_token(text)) {
        const auto again = decode_token(encode_token(*token, 304));
        KZ_ASSERT(again && again->owner == token->owner && again->renewers == token->renewers);
      }
      break;
    case 's':
      if (const auto credential = sasl::decode_scram_credential(text)) {
        KZ_ASSERT(sasl::decode_scram_credential(sasl::encode_scram_credential(*credential)) == *credential);
      }
      break;
    case 'r':
      (void)PrincipalMapper::parse(text);
      break;
    case 'm': {
      static const auto mapper =
          PrincipalMapper::parse("RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2/L,RULE:^CN=(.*?)$/$1/,DEFAULT");
      KZ_ASSERT(mapper && mapper->map(text));
      break;
    }
    default:
      break;
  }
  return 0;
}
