// Fuzzes what one host of a cluster says about itself. The first line is its HostFacts, and the second its
// CertificateFacts. If they pass the checks of operations/responses.h, planning must cope with them, must not change
// the other hosts' releases, and must trust no CA that is not in the file.
#include <algorithm>
#include <optional>
#include <string_view>

#include "cmd/deploy/operations/apply.h"
#include "cmd/deploy/operations/responses.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/metadata_snapshot.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/spec_file.h"
#include "cmd/deploy/system/channel.h"
#include "core/base/check.h"

namespace {

using namespace kz::deploy;

template <class Request>
std::optional<typename Request::Response> accepted(std::string_view line) {
  auto response = decode_message<typename Request::Response>(parse_message(line).value_or(nullptr));
  if (!response || !check_response(Request{}, *response)) return std::nullopt;
  return std::move(*response);
}

void plan_with(const ClusterSpec& spec, HostFacts liar) {
  ClusterFacts facts{.hosts = {{"a", {}}, {"b", {}}}, .binaries = {{"a", {}}, {"b", {}}}};
  const ServerName honest{"a", Role::kBroker};
  const std::string expected = wanted_releases(spec, facts).at(honest).id;
  facts.hosts.at("b") = std::move(liar);
  KZ_ASSERT(wanted_releases(spec, facts).at(honest).id == expected);
  const Plan plan = wanted_plan(spec, facts, true);
  (void)plan_text(plan);
  (void)plan_changes(spec, facts, rollback_releases(spec, facts));
  (void)check_hosts(spec, facts);
  (void)older_file_findings(spec, facts, plan, kz::Level::kProblem);
  (void)security_loss_findings(spec, facts, plan, kz::Level::kProblem);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const ClusterSpec kSpec =
      parse_spec("name = 'prod'\nsecure = true\nca-sha256 = '" + std::string(64, '0') +
                 "'\n[hosts.a]\nbroker-id = 1\n[hosts.b]\nbroker-id = 2\nzookeeper-id = 2\n")
          .value();
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const size_t end = std::min(text.find('\n'), text.size());
  if (auto facts = accepted<GatherFacts>(text.substr(0, end))) plan_with(kSpec, std::move(*facts));
  (void)mentioned_paths({.files = {{"server.properties", std::string(text)}}});
  (void)MetadataSnapshot::parse(text, 0, "");
  if (auto files = accepted<GatherCertificates>(text.substr(end))) {
    KZ_ASSERT(plan_certificates(kSpec, {{"a", {}}, {"b", std::move(*files)}}).trusted.empty());
  }
  return 0;
}
