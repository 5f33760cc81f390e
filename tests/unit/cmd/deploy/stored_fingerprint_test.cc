// The hosts store fingerprints of cluster.toml. They depend on its paths and ports, which test_stored_data.py changes.
#include <doctest/doctest.h>

#include <boost/json.hpp>
#include <filesystem>

#include "cmd/deploy/planning/identity.h"
#include "tests/unit/cmd/deploy/planning_fixtures.h"

namespace kz::deploy::fixtures {
namespace {

TEST_CASE("a file keeps the fingerprint that a release has stored for it") {
  for (const auto& format : std::filesystem::directory_iterator(KZ_SOURCE_DIR "/tests/golden/stored")) {
    CAPTURE(format.path());
    const boost::json::value stored = boost::json::parse(file_content(format.path() / "deploy.json"));
    const ClusterSpec spec = parsed_spec(boost::json::value_to<std::string>(stored.at("file")));
    CHECK(spec_fingerprint(spec) == boost::json::value_to<std::string>(stored.at("fingerprint")));
  }
}

}  // namespace
}  // namespace kz::deploy::fixtures
