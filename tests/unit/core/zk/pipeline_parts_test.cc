// The parts of the pipeline, without a pipeline.
#include <doctest/doctest.h>

#include "core/zk/pipeline/authentication_helper.h"
#include "core/zk/pipeline/final_request_processor.h"
#include "core/zk/pipeline/request_throttler.h"

namespace kz::zk {
namespace {

struct PipelineParts {
  ServerCnxn& open(ConnId conn) {
    cnxns.open(conn, "10.0.0.1", 1000, now, out);
    return *cnxns.find(conn);
  }

  ZooConfig config;
  Metrics metrics;
  Authenticator auth{config};
  ServerCnxns cnxns{config, metrics};
  Now now{{1'000'000'000}, 1'600'000'000'000};
  Effects out;
};

TEST_CASE_FIXTURE(PipelineParts, "ServerCnxns releases the requests and watches of a session's previous connection") {
  ServerCnxn& first = open(1);
  ServerCnxn& second = open(2);
  first.session = second.session = 7;
  cnxns.bind_session(first, out);
  cnxns.enqueue(first, {.write = true, .large_bytes = 100}, out);
  cnxns.watches().add_persistent("/a", 1, AddWatchMode::kPersistent);
  CHECK(cnxns.large_bytes() == 100);

  cnxns.bind_session(second, out);
  CHECK(std::get<Close>(out.at(0)).conn == 1);
  CHECK(cnxns.of_session(7) == &second);
  CHECK(cnxns.outstanding() == 0);
  CHECK(cnxns.large_bytes() == 0);
  CHECK(cnxns.watches().empty());
  CHECK(metrics.value(Counter::kStaleReplies) == 1);
}

TEST_CASE_FIXTURE(PipelineParts, "RequestThrottler releases requests in order when there is room") {
  config.request_throttle_max_requests = 1;
  RequestThrottler throttler(config, cnxns, metrics);
  ServerCnxn& c = open(1);
  cnxns.enqueue(c, {.write = true}, out);
  for (const int32_t xid : {1, 2}) throttler.hold(c, {.conn = 1, .header = {xid, 0}, .received = now.mono});
  CHECK_FALSE(throttler.release(now, out).has_value());

  cnxns.dequeue(c);
  CHECK(throttler.must_throttle());  // a new request must not overtake the waiting ones
  CHECK(throttler.release(now, out).value().header.xid == 1);
  CHECK(throttler.release(now, out).value().header.xid == 2);
  CHECK_FALSE(throttler.must_throttle());
  CHECK(c.idle());
}

TEST_CASE_FIXTURE(PipelineParts, "AuthenticationHelper adds an id, and closes the connection after a failure") {
  AuthenticationHelper helper(config, auth, cnxns, metrics);
  ServerCnxn& c = open(1);
  const auto authenticate = [&](const char* scheme) {
    const Slice packet = jute::encode(AuthPacket{0, scheme, Slice::copy_of(std::string_view("bob:secret"))});
    Reader r(packet);
    helper.on_auth_packet(c, {}, r, out);
  };
  authenticate("digest");
  CHECK(c.auth.back().id == Authenticator::digest_id("bob:secret"));
  authenticate("unknown");
  CHECK(cnxns.size() == 0);
  CHECK(cnxns.stats().auth_failed == 1);
}

TEST_CASE_FIXTURE(PipelineParts, "FinalRequestProcessor notifies only the watchers that may read the node") {
  Database database;
  SessionTracker sessions(1, 2000, now);
  FinalRequestProcessor processor(config, database, sessions, auth, cnxns, metrics);
  const Id bob{"digest", "bob:x"};
  open(1);
  open(2).auth.push_back(bob);
  for (const ConnId conn : {1, 2}) cnxns.watches().add_persistent("/a", conn, AddWatchMode::kPersistent);

  const CreateTxn create{"/a", std::nullopt, {{kPermRead, bob}}, false, 1};
  processor.apply({{7, 1, 1, 0, static_cast<int32_t>(OpCode::kCreate)}, create, {}}, out);
  REQUIRE(out.size() == 1);
  CHECK(std::get<Send>(out[0]).conn == 2);
}

}  // namespace
}  // namespace kz::zk
