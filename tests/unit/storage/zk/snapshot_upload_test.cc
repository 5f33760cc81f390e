// The storage side of the admin server's restore command: parsing an upload, and publishing it despite power failures.
#include "storage/zk/snapshot_upload.h"

#include "tests/unit/storage/zk/data_dir_fixture.h"

namespace kz::test::data_dir {
namespace {

constexpr SnapshotUpload::Limits kRoomyUpload{16 << 20, 2 << 20};

std::string uploadable_snapshot(kz::zk::Database& database, Compression compression = Compression::kNone) {
  SimDisk disk(1);
  disk.put("/d/x", "");
  return disk.contents(write_snapshot(disk, "/d", database.tree, database.sessions, compression).value());
}

Result<std::unique_ptr<kz::zk::Database>> load_upload(std::string_view bytes,
                                                      SnapshotUpload::Limits limits = kRoomyUpload) {
  SnapshotUpload upload(limits);
  for (size_t at = 0; at < bytes.size(); at += 1000) {
    if (!upload.append(bytes.substr(at, 1000))) return fail(Errc::kTooLarge, "upload");
  }
  return upload.load({});
}

void create_for_upload(kz::zk::Database& database, Zxid zxid, const std::string& path, size_t bytes,
                       bool ephemeral = false) {
  const kz::zk::CreateTxn txn{path, Slice::copy_of(std::string(bytes, 'x')), kz::zk::open_acl(), ephemeral, -1};
  database.tree.apply({7, 1, zxid, 0, static_cast<int32_t>(kz::zk::OpCode::kCreate)}, txn);
}

TEST_CASE("upload: every compression loads, and a truncated upload does not") {
  ZkWorkload work(3);
  for (int i = 0; i < 200; ++i) work.next();
  for (const Compression compression : {Compression::kNone, Compression::kGzip, Compression::kSnappy}) {
    const std::string bytes = uploadable_snapshot(work.model(), compression);
    const auto loaded = load_upload(bytes).value();
    CHECK(loaded->tree.equals(work.model().tree));
    CHECK(loaded->sessions == work.model().sessions);
    CHECK(loaded->last_zxid() == work.model().last_zxid());
    for (const size_t size : {size_t{0}, bytes.size() / 2, bytes.size() - 1})
      CHECK_FALSE(load_upload(bytes.substr(0, size)).has_value());
  }
}

TEST_CASE("upload: the limits apply before and after decompression") {
  kz::zk::Database database;
  create_for_upload(database, 1, "/large", 1 << 20);
  const std::string plain = uploadable_snapshot(database), packed = uploadable_snapshot(database, Compression::kGzip);
  REQUIRE(packed.size() < 10'000);
  CHECK(load_upload(plain, {std::ssize(plain), 2 << 20}).has_value());
  CHECK(load_upload(plain, {std::ssize(plain) - 1, 2 << 20}).error().code == Errc::kTooLarge);
  CHECK(load_upload(packed, {std::ssize(plain) - 1, 2 << 20}).error().code == Errc::kTooLarge);
  CHECK(load_upload(plain, {16 << 20, 100'000}).error().code == Errc::kTooLarge);
}

TEST_CASE("upload: the zxid comes from the nodes if there is no trailer, and orphaned ephemerals are deleted") {
  kz::zk::Database old({false, false, false, false});
  create_for_upload(old, 0x500000001, "/kept", 1);
  create_for_upload(old, 0x500000002, "/orphan", 1, true);
  const auto loaded = load_upload(uploadable_snapshot(old)).value();
  CHECK(loaded->last_zxid() == 0x500000002);
  CHECK(loaded->tree.find("/kept") != nullptr);
  CHECK(loaded->tree.find("/orphan") == nullptr);
  create_for_upload(old, INT64_MAX, "/overflow", 1);
  CHECK(load_upload(uploadable_snapshot(old)).error().code == Errc::kCorrupt);
}

TEST_CASE("upload: a power failure at any step of a restore leaves either the old or the new data") {
  ZkWorkload backup(5);
  for (int i = 0; i < 10; ++i) backup.next();
  int kept_old = 0;
  for (int64_t step = 1;; ++step) {
    CAPTURE(step);
    SimDisk disk(static_cast<uint64_t>(step));
    ZkWorkload live(6);
    bool published = false;
    {
      const auto opened = open(disk).value();
      for (int i = 0; i < 20; ++i) REQUIRE(commit(*opened->dir, live.next()).has_value());
      disk.cut_power_at(step);
      const auto file =
          SnapshotFile::stage(disk, kV2, backup.model().tree, backup.model().sessions, Compression::kNone);
      published = file && (*file)->publish(21);
    }
    disk.cut_power_at(0);
    disk.power_loss();
    const auto reopened = open(disk).value();
    if (reopened->recovery.last_zxid == 20) {
      REQUIRE_FALSE(published);
      check_equal(*reopened, live);
      ++kept_old;
    } else {
      CHECK(reopened->recovery.last_zxid == 21);
      CHECK(reopened->database.tree.equals(backup.model().tree));
      CHECK(reopened->database.digest_mismatches == 0);
    }
    CHECK_FALSE(disk.present(kV2 + "/snapshot.restore.tmp"));
    if (published) break;
  }
  CHECK(kept_old >= 3);
}

}  // namespace
}  // namespace kz::test::data_dir
