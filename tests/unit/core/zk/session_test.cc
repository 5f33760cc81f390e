// Tests session ids and passwords, which all servers must compute identically, and expiration in tick-sized buckets.
#include "core/zk/pipeline/session.h"

#include <doctest/doctest.h>

#include "tests/unit/core/zk/harness.h"

using namespace kz;
using namespace kz::zk;
using namespace kz::zk::test;

namespace {
Now at_session(int64_t now_ms) { return {{now_ms * 1'000'000}, now_ms}; }
}  // namespace

TEST_CASE("session passwords match java.util.Random") {
  // Printed by new Random(id ^ 0xB3415C00L).nextBytes(new byte[16]) under OpenJDK 17.
  const std::pair<SessionId, const char*> known[] = {
      {0x1000036519f0000, "9397753e24cd5840297c4e2b0dfc658d"},
      {1, "054cc74a37327db215e702e20c73f005"},
      {-1, "20f62cb5648dc2d771471c8a2486a9ee"},
      {INT64_MAX, "20f62cb5648dc2d771471c8a2486a9ee"},
      {0, "f22acd4a97e69d6d20a49bb638eadb38"},
  };
  for (const auto& [id, text] : known) {
    const SessionPassword password = session_password(id);
    CHECK(hex(as_text(Bytes(password))) == text);
  }
}

TEST_CASE("the first id carries the server's low byte and the clock, and is never the container owner") {
  CHECK(initial_session_id(1, 0x36519f) == 0x1000036519f0000);
  CHECK(initial_session_id(0x103, 1) == 0x0300000000010000);
  CHECK(initial_session_id(0x80, 0) == INT64_MIN + 1);
  SessionTracker tracker(1, 2000, at_session(5));
  const SessionId first = tracker.create(1000, at_session(5));
  CHECK(tracker.create(1000, at_session(5)) == first + 1);
}

TEST_CASE("deadlines round up to the next tick, and touching moves them") {
  SessionTracker tracker(1, 2000, at_session(0));
  tracker.track(10, 4000, at_session(100));
  CHECK(tracker.deadline().ns == 6000 * 1'000'000LL);
  tracker.track(11, 4000, at_session(2000));  // exactly on a tick: still the next one
  CHECK(tracker.buckets().size() == 2);
  CHECK(tracker.expire(at_session(5999)).empty());
  CHECK(tracker.touch(10, 4000, at_session(4100)));
  CHECK(tracker.deadline().ns == 8000 * 1'000'000LL);
  CHECK(tracker.expire(at_session(8000)) == std::vector<SessionId>{11});
  CHECK(tracker.closing(11));
  CHECK_FALSE(tracker.touch(11, 4000, at_session(8001)));
  CHECK(tracker.expire(at_session(10000)) == std::vector<SessionId>{10});
  CHECK(tracker.deadline() == TimePoint::max());
  CHECK(tracker.size() == 2);
  tracker.remove(10);
  tracker.remove(11);
  tracker.remove(12);
  CHECK(tracker.size() == 0);
}

TEST_CASE("after a process pause the server waits one tick before expiring sessions") {
  SessionTracker tracker(1, 2000, at_session(0));
  tracker.track(1, 4000, at_session(0));
  tracker.track(2, 4000, at_session(0));
  CHECK(tracker.expire(at_session(60000)).empty());
  CHECK(tracker.deadline().ns == 62000 * 1'000'000LL);
  CHECK(tracker.touch(1, 4000, at_session(60001)));
  CHECK(tracker.expire(at_session(62000)) == std::vector<SessionId>{2});
  // The grace period applies once, so a server that is always late still expires sessions.
  CHECK(tracker.expire(at_session(90000)).empty());
  CHECK(tracker.expire(at_session(120000)) == std::vector<SessionId>{1});
}

TEST_CASE("the id of a live session is not reused") {
  SessionTracker tracker(1, 2000, at_session(5));
  const SessionId first = initial_session_id(1, 5);
  tracker.track(first, 4000, at_session(5));
  CHECK(tracker.create(4000, at_session(5)) == first + 1);
}

TEST_CASE("a leader does not mistake a closed session for another server's local session") {
  constexpr SessionId kOther = SessionId{2} << 56 | 7;
  SessionTracker tracker(1, 2000, at_session(0), SessionTracker::Role::kLeader, true);
  CHECK(tracker.check(kOther, 5) == KeeperCode::kOk);  // it may be a local session there
  tracker.track(kOther, 4000, at_session(0));
  tracker.remove(kOther);
  CHECK(tracker.check(kOther, 5) == KeeperCode::kSessionExpired);
}

TEST_CASE("a session that is closing already does not expire a second time") {
  SessionTracker tracker(1, 2000, at_session(0));
  tracker.track(1, 1000, at_session(0));
  tracker.set_closing(1);
  CHECK(tracker.expire(at_session(10000)).empty());
  CHECK(tracker.check(1, SessionTracker::kHere) == KeeperCode::kSessionExpired);
}

TEST_CASE("a session keeps its first owner until set_owner is called") {
  SessionTracker tracker(1, 2000, at_session(0));
  CHECK(tracker.check(1, 5) == KeeperCode::kUnknownSession);
  tracker.track(1, 1000, at_session(0));
  CHECK(tracker.check(1, 5) == KeeperCode::kOk);
  CHECK(tracker.check(1, 6) == KeeperCode::kSessionMoved);
  CHECK(tracker.check(1, 0) == KeeperCode::kOk);
  tracker.set_owner(1, 6);
  CHECK(tracker.check(1, 6) == KeeperCode::kOk);
  CHECK(tracker.check(1, 5) == KeeperCode::kSessionMoved);
}
