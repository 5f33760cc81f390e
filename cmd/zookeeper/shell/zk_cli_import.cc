// zk-cli's import, which Apache's shell lacks. It reads a batch of lines, compares them with the existing znodes, and
// writes what is missing.
//
// An ACL may forbid creating children, and also any later change of itself. Such a parent is therefore "unfinished"
// until its subtree is complete: its ACL also admits the importer, and has a mark by which a repeated import knows it.
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <set>
#include <utility>

#include "cmd/process/standard_streams.h"
#include "cmd/terminal/progress_line.h"
#include "cmd/zk_client/pipeline.h"
#include "cmd/zk_client/zk_cli_text.h"
#include "cmd/zookeeper/shell/zk_cli_commands.h"
#include "cmd/zookeeper/shell/znode_line.h"
#include "core/admin/null_znode_data.h"

namespace kz::cmd {
namespace {

constexpr size_t kJsonEscapeBytesMax = 6;  // for one byte of data
constexpr int32_t kImpossibleAclVersion = -2;

bool anyone_may(int32_t permission, const zk::AclList& acl) {
  return std::ranges::any_of(acl, [&](const zk::Acl& e) { return e.id.scheme == "world" && e.perms & permission; });
}

// Known only if standard input is a file.
std::optional<double> share_of_input_read() {
  struct stat file{};
  if (::fstat(STDIN_FILENO, &file) != 0 || !S_ISREG(file.st_mode) || file.st_size == 0) return std::nullopt;
  return static_cast<double>(::lseek(STDIN_FILENO, 0, SEEK_CUR)) / static_cast<double>(file.st_size);
}

struct ImportWrite {
  enum class Kind : uint8_t { kCreate, kData, kAcl } kind;
  ZnodeLine node;
  int32_t version = -1;
};

Task<zk::KeeperCode> send_import_write(client::ZkClient& zookeeper, const ImportWrite& write) {
  const ZnodeLine& node = write.node;
  if (write.kind == ImportWrite::Kind::kCreate) {
    co_return admin::znode_code(
        co_await admin::create_znode(zookeeper, node.path, node.data, node.acl, zk::CreateMode::kPersistent));
  }
  if (write.kind == ImportWrite::Kind::kAcl)
    co_return admin::znode_code(co_await admin::set_znode_acl(zookeeper, node.path, node.acl, write.version));
  if (!node.data) co_return co_await admin::set_null_znode_data(zookeeper, node.path, write.version);
  co_return admin::znode_code(co_await admin::set_znode(zookeeper, node.path, *node.data, write.version));
}

// One run of the command, on the tool's thread.
class ZnodeImport {
 public:
  ZnodeImport(CliSession& session, std::string root, bool overwrite)
      : session_(session), root_(std::move(root)), overwrite_(overwrite) {}

  CliStatus run() {
    CliStatus status = import_all();
    progress_.clear();
    if (!status && !unfinished_.empty()) {
      status.error().message += fmt::format(
          "\nParents such as {} may keep a temporary ACL that admits the importer; correct the cause and repeat the "
          "import",
          unfinished_.front().node.path);
    }
    KZ_RETURN_IF_ERROR(status);
    session_.console().error(fmt::format("Znodes: {} created, {} overwritten, {} unchanged, {} skipped", created_,
                                         overwritten_, unchanged_, skipped_));
    return skipped_ == 0 ? CliStatus() : cli_error("");
  }

 private:
  CliStatus import_all() {
    KZ_RETURN_IF_ERROR(read_next());
    if (!next_) return cli_error("Standard input has no znodes; import reads the output of export");
    while (next_) {
      std::vector<ZnodeLine> batch;
      for (batch_bytes_ = 0; next_ && batch.size() < kZnodeBatchCountMax && batch_bytes_ < kZnodeBatchBytesMax;) {
        batch.push_back(std::move(*next_));
        KZ_RETURN_IF_ERROR(read_next());
      }
      KZ_RETURN_IF_ERROR(import_batch(batch));
      KZ_RETURN_IF_ERROR(finish_complete_parents());
      progress_.update(created_ + overwritten_ + unchanged_ + skipped_, share_of_input_read());
    }
    return {};
  }

  Fallible<void> read_next() {
    next_.reset();
    while (!next_) {
      KZ_TRY(const auto text, read_input_line(kJsonEscapeBytesMax * session_.frame_max()));
      if (!text) break;
      ++line_number_;
      batch_bytes_ += text->size();
      if (text->find_first_not_of(" \t") == std::string::npos) continue;
      KZ_TRY(next_, with_context(parse_in_order(*text), fmt::format("line {} of standard input", line_number_)));
    }
    return {};
  }

  // The order shows whether a znode has children, and when its subtree is complete.
  Fallible<ZnodeLine> parse_in_order(const std::string& text) {
    KZ_TRY(ZnodeLine node, parse_znode_line(text, root_));
    if (is_in_subtree(session_.with_chroot(node.path), kSystemZnode))
      return failure(node.path + " belongs to ZooKeeper itself", "import it to another path, or remove the line");
    const auto rank = [](char c) { return c == '/' ? 0 : static_cast<int>(static_cast<unsigned char>(c)); };
    if (!std::ranges::lexicographical_compare(previous_path_, node.path, {}, rank, rank)) {
      return failure(node.path + " must not follow " + previous_path_,
                     "list each znode once, directly followed by its subtree, with siblings sorted by their bytes");
    }
    previous_path_ = node.path;
    return node;
  }

  CliStatus import_batch(const std::vector<ZnodeLine>& batch) {
    std::vector<std::string> paths;
    for (const ZnodeLine& node : batch) paths.push_back(node.path);
    const auto existing = run_idempotent(session_, paths, read_znode_line);
    for (size_t i = 0; i < batch.size(); ++i) {
      const ZnodeLine& node = batch[i];
      const ZnodeLine* following = i + 1 < batch.size() ? &batch[i + 1] : next_ ? &*next_ : nullptr;
      const bool is_parent = following != nullptr && is_in_subtree(following->path, node.path);
      // The temporary ACL would admit anyone.
      if (is_parent && !anyone_may(zk::kPermCreate, node.acl) && !is_authenticated())
        return cli_error(node.path + " is protected and has children; authenticate to import it");
      const zk::KeeperCode code = admin::znode_code(existing[i]);
      if (code == zk::KeeperCode::kNoNode) {
        writes_.push_back({ImportWrite::Kind::kCreate, {node.path, node.data, initial_acl(node, is_parent)}});
        ++created_;
      } else if (code == zk::KeeperCode::kNoAuth) {
        skip(node, "it exists and is not readable; authenticate to compare it");
      } else {
        KZ_RETURN_IF_ERROR(existing[i]);
        plan_update(node, *existing[i], is_parent);
      }
    }
    return write_all(std::exchange(writes_, {}));
  }

  void plan_update(const ZnodeLine& node, const ZnodeLine& old, bool is_parent) {
    if (old.stat.ephemeral_owner != 0) return skip(node, "it is ephemeral; stop the client that owns it");
    const bool same_acl = std::set(node.acl.begin(), node.acl.end()) == std::set(old.acl.begin(), old.acl.end());
    const bool unfinished = !same_acl && std::ranges::contains(old.acl, unfinished_import_mark());
    const bool acl_differs = !same_acl && !unfinished, data_differs = node.data != old.data;
    if (unfinished) unfinished_.push_back({ImportWrite::Kind::kAcl, {.path = node.path, .acl = node.acl}});
    if (has_hidden_digest(old.acl)) return skip(node, "the server hides its digests; authenticate to compare them");
    if ((acl_differs || data_differs) && !overwrite_)
      return skip(node, fmt::format("its {} differs; --overwrite replaces it", data_differs ? "data" : "ACL"));
    // The data is first, because the new ACL may forbid writing it. The ACL follows at once, whatever else fails.
    if (data_differs) writes_.push_back({ImportWrite::Kind::kData, node, old.stat.version});
    if (acl_differs) {
      writes_.push_back(
          {ImportWrite::Kind::kAcl, {.path = node.path, .acl = initial_acl(node, is_parent)}, old.stat.aversion});
    }
    ++(acl_differs || data_differs ? overwritten_ : unchanged_);
  }

  // Returns the ACL to write now. If that is a temporary one, records the znode as unfinished.
  zk::AclList initial_acl(const ZnodeLine& node, bool is_parent) {
    zk::AclList acl = node.acl;
    if (!is_parent || anyone_may(zk::kPermCreate, acl)) return acl;
    unfinished_.push_back({ImportWrite::Kind::kAcl, {.path = node.path, .acl = acl}});
    acl.push_back({zk::kPermAll, {"auth", ""}});
    acl.push_back(unfinished_import_mark());
    return acl;
  }

  bool is_authenticated() {
    if (authenticated_) return *authenticated_;
    // This changes nothing. A server rejects the scheme "auth" from an unauthenticated client before any other check.
    const zk::AclList own{{zk::kPermAll, {"auth", ""}}};
    const auto probe = session_.run(admin::set_znode_acl, root_, own, kImpossibleAclVersion);
    return authenticated_.emplace(admin::znode_code(probe) != zk::KeeperCode::kInvalidAcl);
  }

  CliStatus finish_complete_parents() {
    std::vector<ImportWrite> complete, open;
    for (const ImportWrite& write : unfinished_)
      (next_ && is_in_subtree(next_->path, write.node.path) ? open : complete).push_back(write);
    KZ_RETURN_IF_ERROR(write_all(complete));
    unfinished_ = std::move(open);
    return {};
  }

  CliStatus write_all(const std::vector<ImportWrite>& writes) {
    const auto codes = run_pipelined(session_, writes, send_import_write);
    for (size_t i = 0; i < writes.size(); ++i) {
      if (codes[i] == zk::KeeperCode::kOk) continue;
      const std::string& path = writes[i].node.path;
      if (codes[i] == zk::KeeperCode::kNoNode && writes[i].kind == ImportWrite::Kind::kCreate)
        return cli_error("The parent of " + path + " does not exist; create it, and repeat the import");
      if (codes[i] == zk::KeeperCode::kNoAuth) {
        return cli_error(zk_error_text(codes[i], path) +
                         "\nThe import is incomplete; authenticate or change the existing ACL, and repeat it");
      }
      return cli_error(zk_error_text(codes[i], path) + "\nThe import is incomplete; repeating it does what is left" +
                       (codes[i] == zk::KeeperCode::kConnectionLoss
                            ? ". A server also disconnects after a znode that exceeds its jute.maxbuffer"
                            : ""));
    }
    return {};
  }

  void skip(const ZnodeLine& node, const std::string& why) {
    progress_.clear();
    session_.console().error("Skipped " + node.path + ": " + why);
    ++skipped_;
  }

  CliSession& session_;
  const std::string root_;
  const bool overwrite_;
  ProgressLine progress_{"znodes"};
  std::optional<ZnodeLine> next_;  // the first znode that is in no batch yet
  std::string previous_path_;
  size_t line_number_ = 0, batch_bytes_ = 0;
  std::vector<ImportWrite> writes_;      // of the current batch, with parents before their children
  std::vector<ImportWrite> unfinished_;  // these set the final ACLs
  std::optional<bool> authenticated_;
  int64_t created_ = 0, overwritten_ = 0, unchanged_ = 0, skipped_ = 0;
};

}  // namespace

CliStatus zk_import(CliSession& session, const Words& words) {
  static constexpr ZkOption kOptions[] = {{.name = "overwrite", .long_name = "overwrite"}};
  KZ_TRY(const auto args, parse_subtree_command(words, kOptions));
  return ZnodeImport(session, args.words[1], args.has("overwrite")).run();
}

}  // namespace kz::cmd
