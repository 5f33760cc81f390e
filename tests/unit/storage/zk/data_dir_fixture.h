// Opens and recovers a ZooKeeper data directory on a SimDisk, as the server does at startup.
#pragma once
#include <doctest/doctest.h>

#include <expected>
#include <memory>
#include <string>
#include <utility>

#include "storage/zk/data_dir.h"
#include "tests/sim/lib/sim_disk.h"
#include "tests/unit/storage/zk/workload.h"

namespace kz::test::data_dir {

using namespace kz::storage;
using namespace kz::storage::zk;
using sim::SimDisk;

inline const std::string kV2 = "/data/version-2";

inline DataDirOptions options() {
  DataDirOptions o;
  o.data_dir = "/data";
  o.log.preallocate_bytes = 8192;
  return o;
}

struct Opened {
  std::unique_ptr<DataDir> dir;
  kz::zk::Database database;
  DataDir::Recovery recovery;
};

inline std::expected<std::unique_ptr<Opened>, DataDirFailure> open(FileSystem& fs, DataDirOptions o = options()) {
  auto opened = std::make_unique<Opened>();
  KZ_TRY(opened->dir, DataDir::open(fs, std::move(o)));
  KZ_TRY(opened->recovery, opened->dir->recover(opened->database));
  return opened;
}

inline Status commit(DataDir& dir, const LogRecord& record) {
  KZ_RETURN_IF_ERROR(dir.log().append({&record, 1}));
  return dir.log().sync();
}

inline void check_equal(const Opened& opened, const ZkWorkload& work) {
  std::string difference;
  CHECK_MESSAGE(opened.database.tree.equals(work.model().tree, &difference), difference);
  CHECK(opened.database.sessions == work.model().sessions);
  CHECK(opened.database.digest_mismatches == 0);
  CHECK(opened.recovery.last_zxid == work.model().last_zxid());
}

}  // namespace kz::test::data_dir
