#include "cmd/deploy/operations/responses.h"

#include <algorithm>

#include "cmd/certificates/x509.h"
#include "cmd/deploy/planning/spec_rules.h"
#include "cmd/deploy/planning/topology.h"

namespace kz::deploy {
namespace {

// Large enough for any time in milliseconds, and small enough for sums and differences.
bool is_moderate(int64_t number) { return number > -(int64_t{1} << 53) && number < int64_t{1} << 53; }

bool is_valid_password(const std::string& text) {
  return text.size() <= 128 && text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

// The members must describe the one certificate in `pem`, and `pem` must have nothing else.
bool is_valid_authority(const Authority& authority) {
  return pki::read_authorities(authority.pem) == std::vector{authority} && is_moderate(authority.generation);
}

bool is_valid_server(const ServerFacts& server, Role role) {
  for (const std::optional<Release>* release : {&server.current, &server.previous, &server.started}) {
    if (*release && ((*release)->role != role || !is_moderate((*release)->revision))) return false;
  }
  return is_moderate(server.undone_revision);
}

bool is_valid_removal(const RemovedHost& removed) {
  return check_name(removed.name).has_value() && (removed.address.empty() || check_host_address(removed.address)) &&
         is_moderate(removed.removed_ms);
}

Fallible<void> require_valid(bool valid, const std::string& part) {
  if (valid) return {};
  return failure("the host returned an invalid " + part, "it may be compromised; check it before you go on");
}

}  // namespace

Fallible<void> check_response(const GatherFacts&, const HostFacts& facts) {
  KZ_RETURN_IF_ERROR(require_valid(is_moderate(facts.clock_ms), "clock"));
  for (const Role role : kRoles) {
    KZ_RETURN_IF_ERROR(
        require_valid(is_valid_server(facts.server(role), role), std::string(role_name(role)) + " release"));
  }
  const auto is_name = [](const std::string& name) { return check_name(name).has_value(); };
  KZ_RETURN_IF_ERROR(require_valid(std::ranges::all_of(facts.members, is_name), "list of hosts"));
  return require_valid(std::ranges::all_of(facts.record.removed, is_valid_removal), "list of removed hosts");
}

Fallible<void> check_response(const Connect& request, const std::vector<ConnectionFacts>& connections) {
  const auto same = [](const ConnectionFacts& a, const ConnectionFacts& b) {
    return a.from == b.from && a.to == b.to && a.address == b.address && a.port == b.port;
  };
  return require_valid(std::ranges::equal(request.targets, connections, same), "list of connections");
}

Fallible<void> check_response(const QueryKafka&, const KafkaState& state) {
  return require_valid(check_name("id" + state.cluster_id).has_value(), "cluster id");
}

Fallible<void> check_response(const CheckBrokerStop&, const StopVerdict& verdict) {
  const auto is_count = [](int64_t count) { return count >= 0 && count < 2'000'000; };
  const bool valid = is_count(verdict.blocking_count) && is_count(verdict.outage_count);
  return require_valid(valid && is_moderate(verdict.blocking_bytes_behind), "number of partitions");
}

Fallible<void> check_response(const GatherCertificates&, const CertificateFacts& facts) {
  KZ_RETURN_IF_ERROR(require_valid(is_moderate(facts.clock_ms), "clock"));
  const auto& own = facts.certificate;
  KZ_RETURN_IF_ERROR(
      require_valid(!own || (is_moderate(own->not_before_ms) && is_moderate(own->not_after_ms)), "certificate"));
  const bool valid =
      std::ranges::all_of(facts.trusted, is_valid_authority) && std::ranges::all_of(facts.signers, is_valid_authority);
  return require_valid(valid, "CA");
}

Fallible<void> check_response(const CreateAuthority& request, const Authority& authority) {
  return require_valid(is_valid_authority(authority) && authority.generation == request.generation, "CA");
}

Fallible<void> check_response(const TakeSnapshot&, const SnapshotSummary& summary) {
  return require_valid(summary.zxid >= 0 && summary.size_bytes > 0 && summary.size_bytes <= kSnapshotBytesMax,
                       "snapshot");
}

Fallible<void> check_response(const ReadSnapshot&, const std::string& part) {
  return require_valid(!part.empty(), "snapshot");
}

Fallible<void> check_response(const CreateUser&, const std::string& password) {
  return require_valid(!password.empty() && is_valid_password(password), "password");
}

Fallible<void> check_response(const ReadAdminPassword&, const std::string& password) {
  return require_valid(is_valid_password(password), "tls/admin.password");
}

}  // namespace kz::deploy
