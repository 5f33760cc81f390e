#include "cmd/kafka_client/peer_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cmd/cli/command.h"
#include "cmd/kafka_client/client_config.h"
#include "cmd/process/wait_policy.h"
#include "core/client/peer_hint.h"
#include "core/text/escape.h"
#include "core/text/host_port.h"

namespace kz::cmd {
namespace {

// How long a connected peer may stay silent, as an HTTP server does, before it is probed.
constexpr Duration kProbeDelay = ms(1000);

}  // namespace

void report_peer_problem(const PeerProblem& problem) {
  if (problem.rejection) {
    report_trace({problem.rejection->exception, problem.rejection->message});
  } else if (problem.stall) {
    fmt::print(stderr, "kz: {}\n", problem.stall->failure_text());
    hint(problem.stall->remedy);
  } else {
    hint(problem.hint);
  }
}

PeerWatch::PeerWatch(client::KafkaClient& client, Connector& connector, PeerProblemHandler on_problem)
    : client_(client),
      probe_(connector, client.executor()),
      others_probe_(connector, client.executor()),
      on_problem_(std::move(on_problem)) {
  client.set_loss_listener([this](const client::ConnectionLoss& loss) { on_loss(loss); });
  probe_timer_ = client.executor().after(kProbeDelay, [this] {
    probe_timer_ = 0;
    const auto& connections = client_.connections();
    for (size_t i = 0; i < client_.config().bootstrap.size() && !connections.any_ready(); ++i) {
      const client::ConnectionState state = connections.state(-1 - static_cast<BrokerId>(i));
      if (state.open && !state.logging_in) return probe(state.address);
    }
    // A console producer has no operation that could stall until a line is typed.
    if (!wait_policy().reports || ended_ || connections.any_ready() || !client_.waits({}).empty()) return;
    if (const client::Stall stall = client_.explain({}); stall.hopeless) hint(stall.with_remedy(stall.cause));
  });
  if (wait_policy().reports) check_stalls();
}

PeerWatch::~PeerWatch() {
  client_.executor().cancel(probe_timer_);
  client_.executor().cancel(stall_timer_);
  client_.set_loss_listener(nullptr);
}

void PeerWatch::end(PeerProblem problem) {
  if (!std::exchange(ended_, true)) on_problem_(std::move(problem));
}

void PeerWatch::on_loss(const client::ConnectionLoss& loss) {
  if (loss.rejection) return end({client::PeerKind::kUnknown, {}, loss.rejection});
  const client::PeerKind kind = client::identify_peer(loss.first_bytes);
  if (kind != client::PeerKind::kUnknown) return on_identified(kind, loss.address.text());
  if (loss.stage == client::ConnectionLoss::Stage::kSetUp && loss.why.code == Errc::kDisconnected) probe(loss.address);
}

void PeerWatch::check_stalls() {
  constexpr size_t kCausesPrintedMax = 5;  // each partition of a dead broker has a cause of its own
  if (ended_) return;
  stall_timer_ = client_.executor().after(kStallPollInterval, [this] { check_stalls(); });
  const WaitPolicy& policy = wait_policy();
  const auto waits = client_.waits(std::min(kReportStallAfter, policy.timeout.value_or(kReportStallAfter)));
  if (waits.empty()) printed_causes_.clear();
  for (const client::Wait& wait : waits) {
    const client::Stall stall = client_.explain(wait);
    if (!policy.gives_up(stall.waited, stall.hopeless)) {
      if (printed_causes_.size() < kCausesPrintedMax && printed_causes_.insert(stall.cause).second) {
        hint(stall.with_remedy("waiting for " + stall.goal + ": " + stall.cause));
      }
    } else if (wait.give_up) {
      client_.executor().post(lifetime_.guard([give_up = wait.give_up, stall] { give_up(stall); }));
    } else {
      return end({client::PeerKind::kUnknown, stall.with_remedy(stall.failure_text()), {}, stall});
    }
  }
}

void PeerWatch::probe(const HostPort& address) {
  if (reported_) return;
  probe_.identify(address.host, address.port,
                  [this, text = address.text()](client::PeerKind kind) { on_identified(kind, text); });
}

void PeerWatch::on_identified(client::PeerKind kind, const std::string& address) {
  if (kind == client::PeerKind::kNoListener) return;  // possibly a broker that went down during the probe
  if (std::exchange(reported_, true)) return;
  PeerProblem problem{kind, client::peer_hint(kind, address, "Kafka"), {}};
  if (problem.hint.empty()) {
    if (client_.connections().any_ready()) return;  // another bootstrap server has taken over
    return hint(address + " does not respond like a Kafka broker; `kz doctor " + shell_quote_for_display(address) +
                "` tests that address");
  }
  std::vector<HostPort> others = client_.config().bootstrap;
  std::erase_if(others, [&](const HostPort& other) { return other.text() == address; });
  probe_others(std::move(others), std::move(problem));
}

void PeerWatch::probe_others(std::vector<HostPort> others, PeerProblem problem) {
  if (others.empty()) return end(std::move(problem));
  const HostPort next = others.back();
  others.pop_back();
  others_probe_.identify(
      next.host, next.port, [this, others = std::move(others), problem = std::move(problem)](client::PeerKind kind) {
        const bool other_service = kind != client::PeerKind::kUnknown && kind != client::PeerKind::kNoListener;
        other_service ? probe_others(others, problem) : hint(problem.hint);
      });
}

}  // namespace kz::cmd
