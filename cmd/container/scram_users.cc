#include "cmd/container/scram_users.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <memory>

#include "cmd/container/broker_steps.h"
#include "cmd/container/files.h"
#include "cmd/container/mapping/mapper.h"
#include "cmd/container/messages.h"
#include "cmd/container/probes.h"
#include "cmd/kafka_client/scram_salt.h"
#include "cmd/process/tool_runtime.h"
#include "cmd/server/embedded_zookeeper.h"
#include "cmd/server/kafka/broker_config.h"
#include "cmd/server/kafka/broker_zookeeper.h"
#include "cmd/server/node_storage.h"
#include "cmd/server_setup/broker_setup.h"
#include "core/broker/security/declared_users.h"
#include "core/kafka/znode/paths.h"
#include "storage/kafka/meta_properties.h"

namespace kz::cmd::container {
namespace {

// A broker with users waits this long for ZooKeeper, which a start in Kubernetes may need.
constexpr int32_t kUsersConnectMs = 600'000;
constexpr std::chrono::hours kRegistrationWait{24};  // the recovery of the logs comes first

enum class UserPass : uint8_t { kBeforeStart, kAfterRegistration };

// A blocking session with the broker's own settings, or with its embedded ZooKeeper. Not thread-safe.
class UserSession {
 public:
  UserSession() = default;
  UserSession(const UserSession&) = delete;
  UserSession& operator=(const UserSession&) = delete;
  ~UserSession() {
    if (port_) runtime_.wait<bool>([&](auto done) { port_->close([done] { done(true); }); });
    runtime_.on_reactor([&] {
      port_.reset();
      connector_.reset();
    });
  }

  // `setup` outlives the session.
  Fallible<void> open(BrokerSetup& setup, int32_t connect_ms_min) {
    if (setup.kraft) {
      // Opening lost metadata would create it anew.
      KZ_RETURN_IF_ERROR(server::check_node_storage(storage::posix_fs(), *setup.kraft));
      KZ_TRY(embedded_,
             server::EmbeddedZooKeeper::start(storage::posix_fs(), server::metadata_store_path(*setup.kraft)));
      setup.options.embedded_zookeeper = embedded_->dialer();
    }
    broker::ZkClientPort::Config client = server::zookeeper_of(setup.loaded.config, setup.options);
    client.connection_timeout_ms = std::max(client.connection_timeout_ms, connect_ms_min);
    return runtime_.wait<Fallible<void>>([&](auto done) {
      connector_ = server::make_zookeeper_connector(runtime_.reactor(), setup.options, setup.loaded.config);
      port_ = std::make_unique<broker::ZkClientPort>(client, *connector_, runtime_.reactor(), runtime_.rng(),
                                                     [](const broker::ZkClientPort::SavedSession&) {});
      port_->start(done);
    });
  }

  bool is_registered(BrokerId id) {
    return runtime_.wait<bool>([&](auto done) {
      port_->exists(zkpath::broker(id), false, [done](const broker::ZkResult& result) { done(result.ok()); });
    });
  }

  Fallible<broker::UserReport> apply(const broker::UserDeclaration& declaration) {
    return runtime_.run([&] { return broker::apply_declared_users(*port_, declaration, scram_salt); });
  }

 private:
  std::unique_ptr<server::EmbeddedZooKeeper> embedded_;
  ToolRuntime runtime_;
  std::unique_ptr<Connector> connector_;
  std::unique_ptr<broker::ZkClientPort> port_;
};

broker::UserDeclaration declaration_of(const ServerPlan& plan, const config::KafkaConfig& config) {
  broker::UserDeclaration out;
  for (const auto& [name, password] : with_prefix(plan.launch, kScramPrefix)) out.passwords[name] = password.value;
  for (std::string& name : split_list(value_of(plan.launch, kUsersToReplace), ",; "))
    out.replace.insert(std::move(name));
  if (const std::string source = value_of(plan.launch, kUsersSource); source != kOwnUsers) out.shared_name = source;

  out.generates_id = config.broker_id < 0;
  if (!out.generates_id) out.broker_id = config.broker_id;
  // The broker reports the directories that it cannot use.
  for (const std::string& directory : config.data_dirs) {
    const auto meta = storage::read_meta_properties(storage::posix_fs(), {directory});
    if (meta && !out.broker_id) out.broker_id = meta->broker_id;
    if (meta && out.cluster_id.empty()) out.cluster_id = meta->cluster_id;
  }
  return out;
}

int print_user_report(const broker::UserReport& report, UserPass pass) {
  if (!report.conflicts.empty()) {
    return print_failure(fmt::format(
        "The stored SCRAM password of {0} differs from the one in the variables, and kz cannot tell which is newer. To "
        "keep the stored password, put it in the variables. To overwrite it, start with KZ_RESET_USERS={1}",
        fmt::join(report.conflicts, ", "), fmt::join(report.conflicts, ",")));
  }
  for (const std::string& name : report.stored) print_message(log::Level::kInfo, "Stored the SCRAM user " + name);
  for (const std::string& name : report.removed)
    print_message(log::Level::kInfo, "Removed the SCRAM user " + name + ", which the variables no longer declare");
  if (pass == UserPass::kAfterRegistration) return 0;
  for (const std::string& name : report.retained) {
    print_message(log::Level::kWarn, "The SCRAM user " + name + " stays until the other brokers no longer declare it");
  }
  for (const std::string& name : report.superseded) {
    print_message(log::Level::kWarn,
                  fmt::format("The SCRAM user {0} was changed after this broker's variables, and that change stays. To "
                              "return to the variables, start with KZ_RESET_USERS={0}",
                              name));
  }
  return 0;
}

Fallible<broker::UserReport> run_user_pass(const ServerPlan& plan, BrokerSetup& setup, UserPass pass) {
  broker::UserDeclaration declaration = declaration_of(plan, setup.loaded.config);
  UserSession session;
  KZ_RETURN_IF_ERROR(session.open(setup, declaration.passwords.empty() ? 0 : kUsersConnectMs));
  if (pass == UserPass::kAfterRegistration) {
    KZ_RETURN_IF_ERROR(retry_for(kRegistrationWait, [&]() -> Fallible<void> {
      declaration = declaration_of(plan, setup.loaded.config);
      if (declaration.broker_id && session.is_registered(*declaration.broker_id)) return {};
      return failure("the broker has not registered");
    }));
  }
  return session.apply(declaration);
}

int follow_users(const ServerPlan& plan, UserPass pass) {
  start_tool_logging();
  auto setup = read_broker_setup(server_file(kBrokerFile), {});
  if (!setup) {
    fmt::print(stderr, "{}\n", server::config_problems_text(setup.error()));
    return 1;
  }
  if (!setup->kraft && pass == UserPass::kBeforeStart) {
    print_message(log::Level::kInfo,
                  "Updating the SCRAM users in ZooKeeper at " + value_of(plan.config, "zookeeper.connect"));
  }
  const auto report = run_user_pass(plan, *setup, pass);
  return report ? print_user_report(*report, pass)
                : print_failure("Cannot update the SCRAM users: " + report.error().text());
}

}  // namespace

bool follows_users(const ServerPlan& broker) { return broker.launch.contains(kUsersSource); }

int apply_users(const ServerPlan& broker) { return follow_users(broker, UserPass::kBeforeStart); }

bool needs_confirmation(const ServerPlan& broker) {
  // With a shared source, another broker may have applied newer variables meanwhile.
  return !is_kraft_style(broker) && value_of(broker.launch, kUsersSource) == kOwnUsers &&
         !with_prefix(broker.launch, kScramPrefix).empty();
}

int confirm_users(const ServerPlan& broker) { return follow_users(broker, UserPass::kAfterRegistration); }

}  // namespace kz::cmd::container
