#include "core/broker/partition_election/disk_evidence.h"

#include <doctest/doctest.h>

namespace kz::broker {
namespace {

TEST_CASE("a log directory is lost if its id is gone, and not because another one is new") {
  CHECK(!has_lost_directory({.directory_ids = {"b", "a"}}, "a,b"));
  CHECK(!has_lost_directory({.directory_ids = {"a", "c"}, .has_new_directory = true}, "a"));
  CHECK(has_lost_directory({.directory_ids = {"a"}}, "a,b"));
  CHECK(has_lost_directory({.directory_ids = {"c"}}, "a"));  // a mount point that the broker has used before
  CHECK(has_lost_directory({.directory_ids = {""}}, "a"));
  CHECK(!has_lost_directory({.directory_ids = {"a"}, .has_offline_directory = true}, "a,b"));
}

TEST_CASE("without stored ids, only a new log directory is evidence") {
  CHECK(!has_lost_directory({.directory_ids = {"a"}}, std::nullopt));
  CHECK(has_lost_directory({.directory_ids = {"a"}, .has_new_directory = true}, std::nullopt));
}

TEST_CASE("the id of a log directory stays stored until all directories are known") {
  CHECK(directory_ids_to_store({.directory_ids = {"c", "a"}}, "a,b") == "a,c");
  CHECK(directory_ids_to_store({.directory_ids = {"c"}, .has_offline_directory = true}, "a,b") == "a,b,c");
  CHECK(directory_ids_to_store({.directory_ids = {"", "a"}}, "a,b") == "a,b");
}

}  // namespace
}  // namespace kz::broker
