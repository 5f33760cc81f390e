#include "cmd/deploy/agent/host_handlers.h"

#include <fmt/format.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "cmd/deploy/agent/data_directory.h"
#include "cmd/deploy/agent/dispatch.h"
#include "cmd/deploy/agent/host_facts.h"
#include "cmd/deploy/agent/host_network.h"
#include "cmd/deploy/agent/installation.h"
#include "cmd/deploy/agent/release_store.h"
#include "cmd/deploy/agent/sandbox_check.h"
#include "cmd/deploy/agent/step.h"
#include "cmd/deploy/model/binary_requests.h"
#include "cmd/deploy/model/host_requests.h"
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/files.h"
#include "cmd/deploy/system/subprocess.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

struct HostHandlerState {
  std::vector<FileDescriptor> listeners;
  // The releases and binaries that this session has provided. No step has used them yet, but pruning must keep them.
  std::set<std::string> provided;
};

LocalServer server_of(const AgentSession& session, Role role) {
  return {.cluster = session.cluster.name, .host = session.host, .role = role};
}

Fallible<Done> done_if(const Fallible<bool>& changed) {
  KZ_RETURN_IF_ERROR(changed);
  return Done{.changed = *changed};
}

Fallible<void> check_own_record(const AgentSession& session) {
  KZ_TRY(const HostRecord record, read_record(session.host));
  KZ_RETURN_IF_ERROR(check_identity(session.cluster, session.host, record));
  for (const Role role : kRoles) {
    // The servers of an adopted host have settings that the file does not show. Without them, the default retention
    // would delete records.
    const std::string apache = role_dir(session.host, role) + "/releases/apache";
    if (path_exists(apache))
      return failure(apache + " shows that the host was adopted",
                     "keep kz 0.4.0 for this cluster, or run its servers by hand; see release 0.5.0 in CHANGELOG.md",
                     Errc::kForeign);

    if (!session.host.has(role)) continue;
    for (const std::string& dir : data_dirs(session.host, role))
      KZ_RETURN_IF_ERROR(check_data_owner(session.cluster, dir, read_owners(dir)));
  }
  return {};
}

Fallible<Done> write_owner_files(const AgentSession& session, const ClaimData& request) {
  // The first `apply` has created the id after it opened the session.
  KZ_TRY(const HostRecord record, read_record(session.host));
  KZ_TRY(const Account account, find_account(session.host.user));
  const ActingAs acting(account);
  for (const std::string& dir : request.dirs)
    KZ_RETURN_IF_ERROR(write_text(dir + "/" + owner_file_name(session.cluster.name), record.deploy_id + "\n"));
  return Done{.changed = true};
}

Fallible<BinaryStatus> install_without_upload(const HostSpec& host, const std::string& sha256) {
  if (has_binary(host, sha256)) {
    KZ_RETURN_IF_ERROR(check_binary_runs(host, sha256));
    return BinaryStatus{.installed = true};
  }
  const std::string own = read_text("/proc/self/exe", kBinaryBytesMax).value_or("");
  if (sha256_hex(own) != sha256) return BinaryStatus{};
  KZ_RETURN_IF_ERROR(write_binary(host, sha256, own));
  return BinaryStatus{.installed = true, .changed = true};
}

Fallible<Done> receive_binary(const AgentSession& session, const UploadBinary& request, Channel& channel) {
  if (request.size_bytes > kBinaryBytesMax) return failure("the binary is too large");
  const auto content = channel.read_bytes(request.size_bytes, std::chrono::seconds(30));
  if (!content) return failure("the upload of the binary is incomplete");
  if (!session.locked) return failure(fmt::format("the request '{}' needs the host's lock", UploadBinary::kName));
  if (sha256_hex(*content) != request.sha256) return failure("the uploaded binary does not match its checksum");
  KZ_RETURN_IF_ERROR(write_binary(session.host, request.sha256, *content));
  return Done{.changed = true};
}

// A step writes its own records. If they did not fit, the run would fail only after other hosts have restarted.
Fallible<void> check_room_for_step(const LocalServer& server) {
  constexpr size_t kStepRecordsBytes = size_t{128} << 10;
  const std::string path = role_dir(server.host, server.role) + "/releases/space-check";
  KZ_RETURN_IF_ERROR(write_text(path, std::string(kStepRecordsBytes, ' ')));
  KZ_RETURN_IF_ERROR(remove_path(path));
  return {};
}

Fallible<Done> stage_and_prune(const AgentSession& session, const Release& release, std::set<std::string>& provided) {
  const LocalServer server = server_of(session, release.role);
  const ReleaseStore store(server);
  provided.insert({release.id, release.binary_sha256});
  // Pruning comes first, because it may free the space that the new release needs.
  if (!is_step_running(server)) {
    store.prune(provided);
    prune_binaries(session.host, provided);
  }
  KZ_TRY(const bool changed, store.stage(release));
  KZ_RETURN_IF_ERROR(check_room_for_step(server));
  return Done{.changed = changed};
}

Fallible<LogChunk> read_server_log(const AgentSession& session, const ReadLog& request) {
  if (request.line_count < 0) return failure(fmt::format("the number of lines is negative: {}", request.line_count));
  const std::vector<KnownService> services = ReleaseStore(server_of(session, request.role)).services();
  if (services.empty()) {
    return failure(fmt::format("the {} is not installed", role_name(request.role)), "run `kz deploy apply`");
  }
  return services.front().service->read_log(request.line_count, request.cursor);
}

// Defines `kz` as the binary of a server of this host, or else as the agent's own.
Fallible<CommandOutput> run_shell_command(const AgentSession& session, const RunCommand& request) {
  std::error_code ignored;
  std::string directory;
  for (const Role role : kRoles) {
    if (std::filesystem::exists(current_binary(session.host, role), ignored))
      directory = current_dir(session.host, role);
  }
  std::string temporary;
  if (directory.empty() || !check_install_dir_is_protected(session.host)) {
    temporary = (std::filesystem::temp_directory_path(ignored) / "kz-exec-XXXXXX").string();
    if (::mkdtemp(temporary.data()) == nullptr) return file_failure("create", temporary, errno);
    std::filesystem::create_symlink(own_executable(), temporary + "/kz", ignored);
    directory = temporary;
  }
  Environment variables = current_environment();
  variables["PATH"] = directory + ":" + (variables.contains("PATH") ? variables["PATH"] : "/usr/bin:/bin");
  Fallible<ProgramResult> result = run_program(
      Program{.argv = {"sh", "-c", request.command}, .environment = std::move(variables), .ends_with_parent = true},
      std::nullopt);
  if (!temporary.empty()) (void)remove_path(temporary);
  KZ_RETURN_IF_ERROR(result);
  return CommandOutput{.status = result->status, .out = std::move(result->out), .err = std::move(result->err)};
}

void add_installation_handlers(Handlers& handlers, Channel& channel, const std::shared_ptr<HostHandlerState>& state) {
  handlers.add<PrepareHost>(Access::kChange, [](AgentSession& session, const PrepareHost& request) {
    return done_if(prepare_host(session.host, request));
  });
  handlers.add<WriteRecord>(Access::kChange, [](AgentSession& session, const WriteRecord& request) {
    return done_if(write_record(session.host, request.record));
  });
  handlers.add<ClaimData>(Access::kChange, write_owner_files);
  handlers.add<InstallBinary>(Access::kChange, [state](AgentSession& session, const InstallBinary& request) {
    state->provided.insert(request.sha256);
    return install_without_upload(session.host, request.sha256);
  });
  // The handler checks the lock itself, because it must consume the bytes even if it rejects the request.
  handlers.add<UploadBinary>(Access::kRead, [&channel](AgentSession& session, const UploadBinary& request) {
    return receive_binary(session, request, channel);
  });
  handlers.add<StageRelease>(Access::kChange, [state](AgentSession& session, const StageRelease& request) {
    return stage_and_prune(session, request.release, state->provided);
  });
  handlers.add<CheckSandbox>(Access::kRead, [](AgentSession& session, const CheckSandbox& request) {
    return check_sandbox(server_of(session, request.release.role), request.release);
  });
  handlers.add<Uninstall>(Access::kChange, [](AgentSession& session, const Uninstall& request) {
    return done_if(uninstall_server(server_of(session, request.role), request, session.cluster.cluster_id));
  });
}

}  // namespace

void add_host_handlers(Handlers& handlers, HostLock& lock, Channel& channel) {
  const auto state = std::make_shared<HostHandlerState>();
  handlers.add<OpenSession>(Access::kRead, [](AgentSession& session, const OpenSession& request) -> Fallible<Done> {
    AgentSession opened = session;
    KZ_RETURN_IF_ERROR(open_session(opened, request));
    KZ_RETURN_IF_ERROR(check_own_record(opened));
    session = std::move(opened);
    return Done{};
  });
  handlers.add<LockHost>(Access::kRead, [&lock](AgentSession& session, const LockHost& request) -> Fallible<Done> {
    KZ_RETURN_IF_ERROR(check_install_dir_is_protected(session.host));
    if (Fallible<void> acquired = lock.acquire(session.host, request.owner); !acquired) {
      // A host that cannot write its lock can run no step either, so it is of no more use than one that is down.
      if (acquired.error().code != Errc::kLocked) acquired.error().code = Errc::kUnreachable;
      return std::unexpected(acquired.error());
    }
    KZ_RETURN_IF_ERROR(check_own_record(session));  // the previous owner of the lock may have claimed the host
    return Done{.changed = !std::exchange(session.locked, true)};
  });
  handlers.add<GatherFacts>(Access::kRead, gather_host_facts);
  handlers.add<Listen>(Access::kRead, [state](AgentSession&, const Listen& request) {
    state->listeners.clear();
    return listen_on_free_ports(request.ports, state->listeners);
  });
  handlers.add<Connect>(Access::kRead,
                        [](AgentSession&, const Connect& request) { return try_connections(request.targets); });
  add_installation_handlers(handlers, channel, state);
  handlers.add<BeginStep>(Access::kChange, [state](AgentSession& session, const BeginStep& request) -> Fallible<Done> {
    state->listeners.clear();
    KZ_RETURN_IF_ERROR(begin_step(server_of(session, request.role), request));
    return Done{.changed = true};
  });
  handlers.add<AwaitStep>(Access::kRead, [](AgentSession& session, const AwaitStep& request) {
    return await_step(server_of(session, request.role), std::chrono::milliseconds(request.wait_ms));
  });
  handlers.add<ReadLog>(Access::kRead, read_server_log);
  handlers.add<RunCommand>(Access::kRead, run_shell_command);
}

}  // namespace kz::deploy
