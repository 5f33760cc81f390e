// Fuzzes the decoding of the deploy agent's requests. Each line is a request. Apart from OpenSession, the handlers do
// nothing. Every response must be one line that the tool can decode.
#include <ranges>
#include <string>
#include <string_view>

#include "cmd/deploy/agent/dispatch.h"
#include "cmd/deploy/model/binary_requests.h"
#include "cmd/deploy/model/host_requests.h"
#include "cmd/deploy/system/channel.h"
#include "core/base/check.h"

namespace {

using namespace kz::deploy;

template <class... Requests>
Handlers decoding_handlers() {
  Handlers handlers;
  handlers.add<OpenSession>(Access::kRead, open_session);
  (handlers.add<Requests>(Access::kRead, [](AgentSession&, const Requests&) { return typename Requests::Response(); }),
   ...);
  return handlers;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const Handlers kHandlers =
      decoding_handlers<LockHost, Listen, Connect, PrepareHost, StageRelease, BeginStep, AwaitStep, ReadLog, Uninstall,
                        UploadBinary, WriteRecord, ClaimData>();
  AgentSession session;
  for (const auto line : std::views::split(std::string_view(reinterpret_cast<const char*>(data), size), '\n')) {
    const std::string response = dispatch_request(kHandlers, session, std::string_view(line.begin(), line.end()));
    const auto message = parse_message(response);
    KZ_ASSERT(message && !response.contains('\n'));
    const boost::json::object& fields = message->as_object();
    KZ_ASSERT(fields.contains("body") || decode_message<kz::Failure>(fields.at("failure")));
    KZ_ASSERT(session.host.name.empty() || session.host.install_dir.starts_with('/'));
  }
  return 0;
}
