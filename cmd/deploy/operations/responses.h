// Checks the responses of an agent before an operation sees them. A host is trusted for nothing but its own servers,
// so whatever may reach another host, a file of the operator or the planner's arithmetic must have a narrow grammar.
// See "Threat model" in docs/security.md. Pure functions.
#pragma once
#include <string>
#include <vector>

#include "cmd/deploy/model/backup_requests.h"
#include "cmd/deploy/model/certificate_requests.h"
#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/model/host_requests.h"

namespace kz::deploy {

// The text of the other responses is only printed, and the terminal's output escapes it.
template <class Request>
Fallible<void> check_response(const Request&, const typename Request::Response&) {
  return {};
}
Fallible<void> check_response(const GatherFacts& request, const HostFacts& facts);
Fallible<void> check_response(const Connect& request, const std::vector<ConnectionFacts>& connections);
Fallible<void> check_response(const QueryKafka& request, const KafkaState& state);
Fallible<void> check_response(const CheckBrokerStop& request, const StopVerdict& verdict);
Fallible<void> check_response(const GatherCertificates& request, const CertificateFacts& facts);
Fallible<void> check_response(const CreateAuthority& request, const Authority& authority);
Fallible<void> check_response(const CreateUser& request, const std::string& password);
Fallible<void> check_response(const ReadAdminPassword& request, const std::string& password);
Fallible<void> check_response(const TakeSnapshot& request, const SnapshotSummary& summary);
Fallible<void> check_response(const ReadSnapshot& request, const std::string& part);

}  // namespace kz::deploy
