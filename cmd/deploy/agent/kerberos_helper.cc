#include "cmd/deploy/agent/kerberos_helper.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/json/serialize.hpp>
#include <cerrno>
#include <map>
#include <memory>
#include <thread>
#include <utility>

#include "cmd/deploy/agent/daemon_service.h"
#include "cmd/deploy/agent/data_directory.h"
#include "cmd/deploy/model/agent.h"
#include "cmd/deploy/system/channel.h"
#include "cmd/deploy/system/files.h"
#include "cmd/deploy/system/subprocess.h"
#include "cmd/process/tool_runtime.h"
#include "core/base/guarded.h"
#include "core/base/result.h"
#include "core/text/escape.h"
#include "net/kerberos/kerberos.h"

namespace kz::sasl {
BOOST_DESCRIBE_STRUCT(KerberosLogin, (), (principal, use_keytab, keytab, use_cache, cache))
BOOST_DESCRIBE_STRUCT(KerberosService, (), (name, host, realm, canonical_host, keep_address))
BOOST_DESCRIBE_STRUCT(KerberosClient, (), (login, service))
}  // namespace kz::sasl

namespace kz::deploy {
namespace {

constexpr std::chrono::seconds kHelperWriteTimeout{5};
constexpr size_t kHelperLineBytesMax = 8 * sasl::kGssapiTokenBytesMax;  // JSON needs up to 6 bytes for each

// The calls of a sasl::GssapiExchange. The first step creates it. Only a step has a response.
enum class LoginCall : uint8_t { kStep, kRejected, kDestroy };
BOOST_DESCRIBE_ENUM(LoginCall, kStep, kRejected, kDestroy)

struct LoginRequest {
  int64_t exchange = 0;
  LoginCall call = LoginCall::kStep;
  sasl::KerberosClient client{};
  std::string host{};
  std::string token{};
};
BOOST_DESCRIBE_STRUCT(LoginRequest, (), (exchange, call, client, host, token))

struct LoginResponse {
  int64_t exchange = 0;
  bool done = false;
  std::string token{};
  std::string error{};
};
BOOST_DESCRIBE_STRUCT(LoginResponse, (), (exchange, done, token, error))

template <class Message>
bool send_login_message(Channel& channel, const Message& message) {
  return channel.write(boost::json::serialize(boost::json::value_from(message)), "\n", kHelperWriteTimeout).has_value();
}

// Blocks. Returns nullopt at the end of the input and for an invalid message.
template <class Message>
std::optional<Message> receive_login_message(Channel& channel) {
  std::expected<std::string, ChannelError> line = std::unexpected(ChannelError::kTimeout);
  while (!line && line.error() == ChannelError::kTimeout) line = channel.read_line(std::chrono::minutes(1));
  auto message = decode_message<Message>(parse_message(line.value_or("")).value_or(boost::json::value()));
  return message ? std::optional(std::move(*message)) : std::nullopt;
}

// The agent's end of the connection. Thread-safe. The responses are not trusted.
class HelperConnection {
 public:
  struct Receiver {
    Executor* executor;
    std::weak_ptr<sasl::GssapiExchange::OnStep> on_step;
  };

  HelperConnection(FileDescriptor input, FileDescriptor output)
      : channel_(std::move(input), std::move(output), kHelperLineBytesMax) {}

  void step(const LoginRequest& request, Receiver receiver) {
    receivers_.with([&](auto& all) { all.insert_or_assign(request.exchange, std::move(receiver)); });
    waiting_ = true;
    if (!send_login_message(channel_, request)) close();
  }

  void notify(int64_t exchange, LoginCall call) {
    receivers_.with([&](auto& all) { all.erase(exchange); });
    if (!send_login_message(channel_, LoginRequest{exchange, call})) close();
  }

  // Returns when the helper has exited.
  void relay_responses() {
    while (auto response = receive_login_message<LoginResponse>(channel_)) {
      std::ranges::replace(response->error, '\n', ' ');
      waiting_ = false;
      const sasl::Step step = !response->error.empty() ? sasl::Step::failed(escape_controls(response->error))
                              : response->done         ? sasl::Step::done()
                                                       : sasl::Step::next(response->token);
      receivers_.with([&](auto& all) {
        if (const auto node = all.extract(response->exchange)) deliver(node.mapped(), step);
      });
    }
    close();
  }

  // Makes the helper exit. The steps in progress and all later ones fail.
  void close() {
    closed_ = true;
    channel_.shut_down_output();
    receivers_.with([](auto& all) {
      for (const auto& [exchange, receiver] : std::exchange(all, {}))
        deliver(receiver, sasl::Step::failed("Kerberos: the process that logs in as the broker's user has exited"));
    });
  }

  bool closed() const { return closed_; }
  bool waiting() const { return waiting_; }

  // Called under the lock, because the executor may be destroyed right after the exchange.
  static void deliver(const Receiver& receiver, const sasl::Step& step) {
    receiver.executor->post([weak = receiver.on_step, step] {
      if (const auto on_step = weak.lock()) (*on_step)({step});
    });
  }

 private:
  Channel channel_;
  Guarded<std::map<int64_t, Receiver>> receivers_;  // by exchange, while a step is in progress
  std::atomic<bool> closed_ = false;
  std::atomic<bool> waiting_ = false;
};

// Never destroyed, because its thread may outlive main().
Guarded<std::shared_ptr<HelperConnection>>& helper_slot() {
  static auto* const slot = new Guarded<std::shared_ptr<HelperConnection>>;
  return *slot;
}

std::shared_ptr<HelperConnection> current_helper() {
  return helper_slot().with([](const auto& helper) { return helper; });
}

class HelperExchange final : public sasl::GssapiExchange {
 public:
  HelperExchange(const sasl::KerberosClient& client, const std::string& host, Executor& executor, OnStep on_step)
      : request_{.exchange = ++last_id_, .client = client, .host = host},
        executor_(executor),
        on_step_(std::make_shared<OnStep>(std::move(on_step))) {}

  ~HelperExchange() override {
    if (helper_) helper_->notify(request_.exchange, LoginCall::kDestroy);
  }

  void step(std::string_view token) override {
    request_.token = token;
    if (helper_) return helper_->step(request_, {&executor_, on_step_});
    HelperConnection::deliver({&executor_, on_step_},
                              sasl::Step::failed("Kerberos: kz deploy uses it only if the host's broker does"));
  }

  void on_rejected() override {
    if (helper_) helper_->notify(request_.exchange, LoginCall::kRejected);
  }

 private:
  static inline std::atomic<int64_t> last_id_ = 0;
  const std::shared_ptr<HelperConnection> helper_ = current_helper();
  LoginRequest request_;
  Executor& executor_;
  const std::shared_ptr<OnStep> on_step_;
};

}  // namespace

void delegate_logins_to_helper() {
  net::delegate_kerberos([](const sasl::KerberosClient& client) -> sasl::GssapiInitiator {
    return [client](const std::string& host, Executor& executor, sasl::GssapiExchange::OnStep on_step) {
      return std::make_unique<HelperExchange>(client, host, executor, std::move(on_step));
    };
  });
}

Fallible<void> provide_kerberos_helper(const Account& account, const std::string& directory) {
  KZ_ASSERT_MSG(::getuid() == ::geteuid(), "the helper could become root again");
  static std::tuple<uid_t, std::string> started_with;
  if (const auto running = current_helper()) {
    if (!running->closed() && started_with == std::tie(account.uid, directory)) return {};
    running->close();
  }
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return file_failure("create", "a socket for the Kerberos login", errno);
  FileDescriptor own(ends[0]);
  const FileDescriptor other(ends[1]);
  KZ_TRY(const FileDescriptor binary, copy_own_executable());
  KZ_TRY(Subprocess process,
         Subprocess::start({.argv = {fmt::format("/proc/self/fd/{}", binary.get()), "deploy", "agent", "kerberos"},
                            .environment = daemon_environment(account),
                            .directory = account_can_access(account, directory, X_OK) ? directory : "/",
                            .account = account,
                            .attachment = Attachment::kOwnSession,
                            .input = other.get(),
                            .output = other.get()}));
  FileDescriptor output(::fcntl(own.get(), F_DUPFD_CLOEXEC, 0));
  const auto helper = std::make_shared<HelperConnection>(std::move(own), std::move(output));
  std::thread([helper, process]() mutable {
    helper->relay_responses();
    process.terminate();
  }).detach();
  helper_slot().with([&](auto& slot) { slot = helper; });
  started_with = {account.uid, directory};
  return {};
}

bool is_waiting_for_kdc() {
  const auto helper = current_helper();
  return helper && helper->waiting();
}

int run_kerberos_helper() {
  Channel channel(FileDescriptor(STDIN_FILENO), FileDescriptor(STDOUT_FILENO));
  cmd::ToolRuntime runtime;
  std::map<int64_t, std::unique_ptr<sasl::GssapiExchange>> exchanges;  // used on the reactor
  const auto serve = [&](const LoginRequest& request) {
    const auto respond = [&channel, id = request.exchange](const sasl::GssapiStep& step) {
      send_login_message(channel, LoginResponse{id, step.kind == sasl::Step::Kind::kDone, step.token, step.why});
    };
    auto& exchange = exchanges[request.exchange];
    if (!exchange) exchange = net::kerberos_initiator(request.client)(request.host, runtime.executor(), respond);
    if (request.call == LoginCall::kStep) exchange->step(request.token);
    if (request.call == LoginCall::kRejected) exchange->on_rejected();
    if (request.call == LoginCall::kDestroy) exchanges.erase(request.exchange);
  };
  while (const auto request = receive_login_message<LoginRequest>(channel))
    runtime.on_reactor([&] { serve(*request); });
  runtime.on_reactor([&] { exchanges.clear(); });
  return 0;
}

}  // namespace kz::deploy
