#include "tests/sim/ensemble/server.h"

#include <fmt/format.h>

#include "tests/sim/ensemble/server_view.h"
#include "tests/sim/os/addresses.h"

namespace kz::sim {
namespace {

constexpr const char* kConfigFile = "/conf/zoo.cfg";
const char* const kStates[] = {"LOOKING", "FOLLOWING", "LEADING", "OBSERVING"};

}  // namespace

SimServer::SimServer(World& world, Network& network, CommittedHistory& order, const EnsembleScenario& scenario,
                     ServerId id)
    : world_(world), network_(network), order_(order), scenario_(scenario), id_(id), disk_(world.rng()) {
  disk_.put(kConfigFile, scenario.zoo_cfg());
}

SimServer::~SimServer() {
  if (up()) end(false);
}

ServerView SimServer::view() const { return ServerView(*server_); }
bool SimServer::serving() const { return server_ && view().serving(); }
bool SimServer::leads() const { return server_ && view().leads(); }
bool SimServer::has_leader_role() const { return server_ && view().leader() != nullptr; }

// Loads the configuration the way the server command does.
std::optional<zk::ZooConfig> SimServer::configuration() {
  zk::ConfigSource source;
  source.file = kConfigFile;
  const auto text = disk_.read_file(kConfigFile);
  if (!text) return std::nullopt;
  source.text = *text;
  auto config = zk::parse_zoo_config(source);
  if (config && !config->dynamic_config_file.empty()) {
    const auto dynamic = disk_.read_file(config->dynamic_config_file);
    if (!dynamic) return std::nullopt;
    source.dynamic_file = config->dynamic_config_file;
    source.dynamic_text = *dynamic;
    config = zk::parse_zoo_config(source);
  }
  if (!config) {
    order_.fail(fmt::format("server {} cannot read its configuration: {}", id_, config.error().message));
    return std::nullopt;
  }
  if (config->quorum.servers.contains(id_)) return *config;
  // A removed server cannot start. Like an operator, configure it with the current members plus itself.
  source.text = scenario_.zoo_cfg(&config->quorum, id_);
  source.dynamic_file = source.dynamic_text = "";
  disk_.put(kConfigFile, source.text);
  return *zk::parse_zoo_config(source);
}

void SimServer::boot() {
  disk_.begin();
  network_.power_on(id_);
  process_ = std::make_shared<Process>(world_, network_, id_);
  process_->after_step = [this] { after_step(); };
  process_->step([this] { start(); });
}

void SimServer::start() {
  reactor_ = std::make_unique<net::Reactor>("sim");
  server::ZooKeeperOptions options;
  const auto config = configuration();
  if (!config) {
    failed_ = "the configuration cannot be read";
    return;
  }
  options.config = *config;
  options.config_file = kConfigFile;
  options.server_id = id_;
  options.seed = world_.rng() | 1;
  options.on_fatal = [this](const server::StartFailure& why) { failed_ = why.message; };
  auto started = server::ZooKeeperServer::start(disk_, *reactor_, std::move(options));
  if (!started) {
    failed_ = started.error().message;
    return;
  }
  server_ = std::move(*started);
  const auto& durable = view().peer().durable();
  note(fmt::format("BOOT last=0x{:x} epoch={}/{}", durable.last_zxid, durable.accepted_epoch, durable.current_epoch));
}

void SimServer::after_step() {
  if (server_ && !order_.violation()) check();
  if (disk_.powered_off()) {
    note("POWER OFF in the middle of a write");
    end(true);
  } else if (failed_) {
    note("FAILED " + *failed_);
    end(false);
  }
}

void SimServer::check() {
  const ServerView v = view();
  if (v.peer().state() != state_) {
    state_ = v.peer().state();
    note(fmt::format("{} {}", kStates[static_cast<int>(state_)], v.peer().election().current_vote().leader));
  }
  if (const zab::Leader* leader = v.leader(); leader != nullptr && leader->epoch() != epoch_) {
    epoch_ = leader->epoch();
    if (epoch_ >= 0 && on_epoch_chosen) on_epoch_chosen(id_);
  }
  // Discovery phase invariant: a learner never follows an epoch below its accepted epoch.
  const int64_t accepted = v.peer().durable().accepted_epoch;
  if (const zab::Learner* learner = v.learner(); learner && learner->epoch() >= 0 && learner->epoch() < accepted)
    order_.fail(fmt::format("server {} follows epoch {} after it accepted {}", id_, learner->epoch(), accepted));
  const zk::Database& database = v.database();
  if (database.digest_mismatches > 0) order_.fail(fmt::format("server {} reports a digest mismatch", id_));
  if (v.service() == nullptr) {
    service_ = nullptr;
    return;
  }
  if (service_ != v.service()) {
    service_ = v.service();
    service_since_ = world_.now;
    last_ = 0;
    const int64_t epoch = v.leads() ? v.leader()->epoch() : v.peer().election().current_vote().peer_epoch;
    note(fmt::format("SERVING epoch {}{}", epoch, v.leads() ? " as leader" : ""));
    if (v.leads()) order_.leads(id_, epoch, v.peer().durable().last_zxid, v.committed());
  }
  if (v.leads()) {
    for (const zab::LoggedTxn& txn : v.leader()->in_log()) order_.proposed(id_, txn);
  }
  if (database.last_zxid() == last_) return;
  if (database.last_zxid() < last_)
    return order_.fail(fmt::format("server {} goes back from 0x{:x} to 0x{:x}", id_, last_, database.last_zxid()));
  order_.delivered(id_, v.leads(), v.committed(), last_, database.last_zxid());
  last_ = database.last_zxid();
  if (database.tree.exact()) order_.check_digest(id_, last_, database.tree.digest());
}

void SimServer::stop() {
  note("STOP");
  process_->step([this] { server_.reset(); });
  if (up()) end(false);
}

void SimServer::kill() {
  note("KILL");
  end(false);
}

void SimServer::power_off() {
  note("POWER OFF");
  end(true);
}

void SimServer::end(bool power) {
  if (power) network_.power_off(id_);
  disk_.end();
  const auto process = std::exchange(process_, nullptr);
  process->after_step = nullptr;
  process->end([this] {
    server_.reset();
    reactor_.reset();
  });
  if (power) disk_.power_loss();
  failed_.reset();
  service_ = nullptr;
  state_ = election::ServerState::kLooking;
  epoch_ = -1;
  last_ = 0;
}

void SimServer::pause() {
  note("PAUSE");
  process_->pause();
}

void SimServer::resume() {
  if (!paused()) return;
  note("RESUME");
  process_->resume();
}

}  // namespace kz::sim
