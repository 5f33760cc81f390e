#include "cmd/zookeeper/offline/zk_txn_text.h"

#include <fmt/format.h>

#include <ctime>
#include <type_traits>

#include "core/text/join.h"
#include "core/text/utf8.h"

namespace kz::cmd {
namespace {

// Encodes a jute CSV string: a leading quote, with special characters escaped as %XX.
std::string csv(std::string_view text) {
  std::string out = "'";
  for (const char c : text) {
    switch (c) {
      case '\0':
      case '\n':
      case '\r':
      case ',':
      case '}':
      case '%':
        out += fmt::format("%{:02x}", static_cast<unsigned char>(c));
        break;
      default:
        out += c;
    }
  }
  return out;
}

std::string acl_fields(const zk::Acl& acl) {
  return fmt::format("{},s{{{},{}}}", acl.perms, csv(acl.id.scheme), csv(acl.id.id));
}

// Formats ACLs like java.util.List.toString(). Each record ends in a newline.
std::string acl_list(const zk::AclList& list) {
  return "[" + join(list, ", ", [](const zk::Acl& acl) { return acl_fields(acl) + "\n"; }) + "]";
}

std::string text_of(const zk::NullableBytes& data) {
  const std::string_view text = data ? data->text() : std::string_view();
  std::string repaired;
  return repair_utf8(text, repaired) ? repaired : std::string(text);
}

const char* op_name(int32_t type) {
  const char* const name = zk::op_name(static_cast<zk::OpCode>(type));
  return name != nullptr ? name : "unknown";
}

struct BodyText {
  std::string operator()(const std::monostate&) const { return ""; }
  std::string operator()(const zk::CreateTxn& t) const {
    return fmt::format("{},{},{},{},{}", t.path, text_of(t.data), acl_list(t.acl), t.ephemeral, t.parent_cversion);
  }
  std::string operator()(const zk::CreateContainerTxn& t) const {
    return fmt::format("{},{},{},{}", t.path, text_of(t.data), acl_list(t.acl), t.parent_cversion);
  }
  std::string operator()(const zk::CreateTtlTxn& t) const {
    return fmt::format("{},{},{},{},{}", t.path, text_of(t.data), acl_list(t.acl), t.parent_cversion, t.ttl_ms);
  }
  std::string operator()(const zk::DeleteTxn& t) const { return csv(t.path) + "\n"; }
  std::string operator()(const zk::SetDataTxn& t) const {
    return fmt::format("{},{},{}", t.path, text_of(t.data), t.version);
  }
  std::string operator()(const zk::SetAclTxn& t) const {
    const std::string list = join(t.acl, ",", [](const zk::Acl& acl) { return "s{" + acl_fields(acl) + "}"; });
    return fmt::format("{},v{{{}}},{}\n", csv(t.path), list, t.version);
  }
  std::string operator()(const zk::CheckVersionTxn& t) const { return fmt::format("{},{}\n", csv(t.path), t.version); }
  std::string operator()(const zk::CreateSessionTxn& t) const { return fmt::format("{}\n", t.timeout_ms); }
  std::string operator()(const zk::CloseSessionTxn& t) const { return "v{" + join(t.paths, ",", csv) + "}\n"; }
  std::string operator()(const zk::ErrorTxn& t) const { return fmt::format("{}\n", t.err); }
  std::string operator()(const zk::MultiTxn& t) const {
    return join(t.txns, ";",
                [&](const auto& sub) { return fmt::format("{}:{}", op_name(sub.type), text_of(sub.data)); });
  }
};

// DateFormat SHORT, LONG in the English locale: "11/22/26, 2:49:21 AM UTC".
std::string java_short_date(int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm local{};
  ::localtime_r(&seconds, &local);
  const int hour = local.tm_hour % 12 == 0 ? 12 : local.tm_hour % 12;
  return fmt::format("{}/{}/{:02}, {}:{:02}:{:02} {} {}", local.tm_mon + 1, local.tm_mday, local.tm_year % 100, hour,
                     local.tm_min, local.tm_sec, local.tm_hour < 12 ? "AM" : "PM", local.tm_zone);
}

}  // namespace

std::string txn_line(const zk::Txn& txn) {
  const auto& h = txn.header;
  std::string line = fmt::format("{} session 0x{:x} cxid 0x{:x} zxid 0x{:x} {} {}", java_short_date(h.time_ms),
                                 static_cast<uint64_t>(h.client_id), static_cast<uint32_t>(h.cxid),
                                 static_cast<uint64_t>(h.zxid), op_name(h.type), std::visit(BodyText{}, txn.body));
  if (!line.ends_with('\n')) line += '\n';
  return line;
}

}  // namespace kz::cmd
