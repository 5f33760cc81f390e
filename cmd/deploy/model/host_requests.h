// The agent's requests that concern its own host. All are idempotent. Those that change anything require LockHost.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "cmd/deploy/model/agent.h"
#include "cmd/deploy/model/facts.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// The first request of every connection. The other requests apply to this host of this cluster. Fails with kForeign
// if the host's record or an owner file says otherwise.
struct OpenSession {
  static constexpr const char* kName = "open";
  using Response = Done;
  ClusterSpec cluster{};
  std::string host{};
};
BOOST_DESCRIBE_STRUCT(OpenSession, (), (cluster, host))

// Takes the host's lock until the agent exits. Fails with kLocked and the other owner's name.
struct LockHost {
  static constexpr const char* kName = "lock";
  using Response = Done;
  std::string owner{};  // such as "ana@laptop: kz deploy apply"
};
BOOST_DESCRIBE_STRUCT(LockHost, (), (owner))

struct GatherFacts {
  static constexpr const char* kName = "facts";
  using Response = HostFacts;
  bool resolve_names = true;
};
BOOST_DESCRIBE_STRUCT(GatherFacts, (), (resolve_names))

// Listens on those of the ports that are free, until the next Listen. An empty list closes all listeners. Returns the
// ports that remain without any listener.
struct Listen {
  static constexpr const char* kName = "listen";
  using Response = std::vector<ListenFailure>;
  std::vector<uint16_t> ports{};
};
BOOST_DESCRIBE_STRUCT(Listen, (), (ports))

// Connects to all targets concurrently, and returns them with `error` filled in.
struct Connect {
  static constexpr const char* kName = "connect";
  using Response = std::vector<ConnectionFacts>;
  std::vector<ConnectionFacts> targets{};
};
BOOST_DESCRIBE_STRUCT(Connect, (), (targets))

// Creates the user, the directories, myid and members.json. Never changes the owner of existing data.
struct PrepareHost {
  static constexpr const char* kName = "prepare";
  using Response = Done;
  std::vector<std::string> members{};
  std::vector<Role> roles{Role::kZooKeeper, Role::kBroker};  // the disk of another role may be dead
};
BOOST_DESCRIBE_STRUCT(PrepareHost, (), (members, roles))

// Replaces the host's record.
struct WriteRecord {
  static constexpr const char* kName = "write-record";
  using Response = Done;
  HostRecord record{};
};
BOOST_DESCRIBE_STRUCT(WriteRecord, (), (record))

// Writes the owner file into data directories of a server, with the deploy-id of the host's record.
struct ClaimData {
  static constexpr const char* kName = "claim-data";
  using Response = Done;
  Role role = Role::kBroker;
  std::vector<std::string> dirs{};
};
BOOST_DESCRIBE_STRUCT(ClaimData, (), (role, dirs))

// Writes a release without using it, and restores its files if they were edited. Its binary must be installed. Nothing
// is left behind if the disk is full.
struct StageRelease {
  static constexpr const char* kName = "stage";
  using Response = Done;
  Release release{};
};
BOOST_DESCRIBE_STRUCT(StageRelease, (), (release))

// Tries the data directories and the files of a release in a unit with the same user, sandbox and drop-ins. Reports
// those that only the sandbox blocks, and a unit of that name that runs another installation. The release need not be
// staged, and nothing is left behind.
struct CheckSandbox {
  static constexpr const char* kName = "check-sandbox";
  using Response = Findings;
  Release release{};
};
BOOST_DESCRIBE_STRUCT(CheckSandbox, (), (release))

enum class StepAction : uint8_t {
  kStart,    // select the release, and start the server unless it is running
  kStop,     // SIGTERM, then wait for the exit
  kRestart,  // stop, select the release, start
  kSelect,   // select the release for the next start, and leave the process alone
};
BOOST_DESCRIBE_ENUM(StepAction, kStart, kStop, kRestart, kSelect)

// How a step that selects another release changes `previous`.
enum class History : uint8_t {
  kAdvance,  // the release that was current becomes the previous one
  kPutBack,  // the last kAdvance failed: restore both links as they were before it
  kUndo,     // a rollback: no previous release remains, and ServerFacts::undone_revision is set
};
BOOST_DESCRIBE_ENUM(History, kAdvance, kPutBack, kUndo)

// Starts a step in a process that outlives the agent, so that a lost connection never leaves a server stopped. If the
// server exits during startup with the new release, the step puts the old one back and, if the server was running,
// starts it. Fails if the server's last step is still running.
struct BeginStep {
  static constexpr const char* kName = "begin-step";
  using Response = Done;
  Role role = Role::kBroker;
  StepAction action = StepAction::kRestart;
  std::string release_id{};  // a staged release; empty: the current one
  History history = History::kAdvance;
  bool kill = false;  // stop with SIGKILL
  // A new release also fails if its startup makes no progress for this long. 0: no limit.
  int64_t stall_timeout_ms = 0;
};
BOOST_DESCRIBE_STRUCT(BeginStep, (), (role, action, release_id, history, kill, stall_timeout_ms))

struct StepStatus {
  bool running = false;
  std::string progress{};  // such as "stopping"; changes while the server makes progress, as in log recovery
  std::string error{};     // empty if the step succeeded
  bool put_back = false;   // after an error: the host is as it was before the step
  std::string log_tail{};  // after an error: the last output of the server that failed
};
BOOST_DESCRIBE_STRUCT(StepStatus, (), (running, progress, error, put_back, log_tail))

// Returns as soon as the server's last step has ended, or after wait_ms. A step that starts a broker ends when the
// broker has started. One that starts a ZooKeeper server ends when it listens, even without a quorum.
struct AwaitStep {
  static constexpr const char* kName = "await-step";
  using Response = StepStatus;
  Role role = Role::kBroker;
  int32_t wait_ms = 1000;
};
BOOST_DESCRIBE_STRUCT(AwaitStep, (), (role, wait_ms))

struct LogChunk {
  std::string text{};
  std::string cursor{};
};
BOOST_DESCRIBE_STRUCT(LogChunk, (), (text, cursor))

// Returns the last line_count lines of the server's output or, given the cursor of an earlier response, what followed.
struct ReadLog {
  static constexpr const char* kName = "log";
  using Response = LogChunk;
  Role role = Role::kBroker;
  int32_t line_count = 50;
  std::string cursor{};
};
BOOST_DESCRIBE_STRUCT(ReadLog, (), (role, line_count, cursor))

struct CommandOutput {
  int32_t status = 0;
  std::string out{};
  std::string err{};
};
BOOST_DESCRIBE_STRUCT(CommandOutput, (), (status, out, err))

// Runs `sh -c command` as the agent's user, with `kz` on the PATH.
struct RunCommand {
  static constexpr const char* kName = "run";
  using Response = CommandOutput;
  std::string command{};
};
BOOST_DESCRIBE_STRUCT(RunCommand, (), (command))

// Removes the unit and the releases of a stopped server, and the binaries with the host's last server. The keys and
// the record count as data. Files that kz has not written always stay.
struct Uninstall {
  static constexpr const char* kName = "uninstall";
  using Response = Done;
  Role role = Role::kBroker;
  bool delete_data = false;
  bool leaves_cluster = false;  // the last server also takes the keys and the record along
};
BOOST_DESCRIBE_STRUCT(Uninstall, (), (role, delete_data, leaves_cluster))

}  // namespace kz::deploy
