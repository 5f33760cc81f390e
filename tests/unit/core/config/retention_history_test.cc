// Tests which deletions a broker holds back after ZooKeeper has returned to older settings.
#include "core/config/retention_history.h"

#include <doctest/doctest.h>

using namespace kz;
using config::ConfigMap;
using config::RetentionHistory;

namespace {

constexpr int64_t kWeekMs = 604'800'000;
constexpr RetentionHistory::Version kInBackup{10, 20, 1}, kLatest{10, 30, 2}, kAfterRestore{10, 25, 2};

struct HistoryFixture {
  // The topic t, as a broker without dynamic settings sees it.
  void observe(RetentionHistory::Version version, const ConfigMap& values, const std::string& entity = "topics/t") {
    history.observe(entity, version, values, [this](std::string_view) { return has_logs; });
    if (entity == "topics/t") overrides = values;
  }
  void restart() { history = RetentionHistory::parse(history.text()).value(); }
  LogConfig effective() const { return history.limit("t", config::effective_log_config(file, overrides), file); }
  std::string remedy() const { return command_text(history.remedy("t", file).value_or(CommandWords())); }

  const config::KafkaConfig file = config::KafkaConfig::from({}).value();
  RetentionHistory history;
  ConfigMap overrides;
  bool has_logs = true;
};

}  // namespace

TEST_CASE_FIXTURE(HistoryFixture, "retention history: a later change applies, also if the broker was down") {
  observe(kInBackup, {{"retention.ms", "-1"}});
  restart();
  observe(kLatest, {{"retention.ms", "1000"}});
  CHECK(effective().retention_ms == 1000);
  CHECK(remedy() == "");
}

TEST_CASE_FIXTURE(HistoryFixture, "retention history: an older value deletes no more until its own key changes") {
  observe(kLatest, {{"retention.ms", "-1"}});
  restart();
  SUBCASE("the backup") { observe(kInBackup, {}); }
  SUBCASE("the backup, which was written since") { observe(kAfterRestore, {{"segment.ms", "1"}}); }
  SUBCASE("a topic that the backup lacks") { observe({}, {}); }
  SUBCASE("an earlier topic of that name") { observe({5, 5, 0}, {}); }
  SUBCASE("a second backup, which has the topic") {
    observe({}, {});
    observe(kInBackup, {{"retention.ms", "5"}});
    observe({10, 21, 1}, {});
  }
  SUBCASE("a second, older backup") {
    observe(kInBackup, {{"retention.ms", "5"}});
    observe({10, 10, 0}, {});
  }
  restart();
  CHECK(effective().retention_ms == -1);
  CHECK(remedy() == "--topic t --add-config retention.ms=-1");

  observe({10, 40, 3}, {{"segment.ms", "2"}});
  CHECK(effective().retention_ms == -1);
  observe({10, 50, 4}, {{"retention.ms", "1000"}});
  CHECK(effective().retention_ms == 1000);
  CHECK(remedy() == "");
}

TEST_CASE_FIXTURE(HistoryFixture, "retention history: an older value that keeps more applies without a report") {
  observe(kLatest, {{"retention.ms", "1000"}, {"retention.bytes", "5"}});
  observe(kInBackup, {});
  CHECK(effective().retention_ms == kWeekMs);
  CHECK(effective().retention_bytes == -1);
  CHECK(remedy() == "");
}

TEST_CASE_FIXTURE(HistoryFixture, "retention history: each way to delete records is held back") {
  SUBCASE("by size") {
    observe(kLatest, {});
    observe(kInBackup, {{"retention.bytes", "5"}});
    CHECK(effective().retention_bytes == -1);
    CHECK(remedy() == "--topic t --delete-config retention.bytes");
  }
  SUBCASE("by compaction") {
    observe(kLatest, {});
    observe(kInBackup, {{"cleanup.policy", "compact"}});
    CHECK_FALSE(effective().compact);
    CHECK_FALSE(effective().del);
  }
  SUBCASE("by time, in a topic that is compacted now") {
    observe(kLatest, {{"cleanup.policy", "compact"}});
    observe(kInBackup, {});
    CHECK(effective().retention_ms == -1);
  }
  SUBCASE("by earlier compaction") {
    observe(kLatest, {{"cleanup.policy", "compact,delete"}, {"min.compaction.lag.ms", "7"}});
    observe(kInBackup, {{"cleanup.policy", "compact"}, {"delete.retention.ms", "1"}});
    CHECK(effective().compact);
    CHECK(effective().min_compaction_lag_ms == 7);
    CHECK(effective().delete_retention_ms == 86'400'000);
    CHECK(remedy() ==
          "--topic t --add-config 'cleanup.policy=[compact,delete],min.compaction.lag.ms=7' "
          "--delete-config delete.retention.ms");
  }
}

TEST_CASE_FIXTURE(HistoryFixture, "retention history: a lost default protects the topics that do not override it") {
  observe(kLatest, {{"log.retention.ms", "-2"}}, "brokers/<default>");
  restart();
  CHECK(history.unobserved() == std::vector<std::string>{"brokers/<default>"});
  observe({}, {}, "brokers/<default>");
  CHECK(effective().retention_ms == -1);
  CHECK(remedy() == "--broker-defaults --add-config log.retention.ms=-2");

  SUBCASE("the topic") { observe(kLatest, {{"retention.ms", "1000"}}); }
  SUBCASE("the broker") { observe(kLatest, {{"log.retention.ms", "1000"}}, "brokers/1"); }
  SUBCASE("the default") { observe({40, 40, 0}, {{"log.retention.ms", "1000"}}, "brokers/<default>"); }
  CHECK(remedy() == "");
}

TEST_CASE_FIXTURE(HistoryFixture, "retention history: a new topic does not inherit from a deleted one") {
  observe(kLatest, {{"retention.ms", "-1"}});
  has_logs = false;
  observe({40, 40, 0}, {});
  CHECK(effective().retention_ms == kWeekMs);
}

TEST_CASE("retention history: a malformed text is rejected") {
  for (const char* text : {"", "1 \n", "2 1\n", "1 1\ntopics%2Ft 1 1 0", "1 1\ntopics%2Ft 1 1\n", "1 1\nt 1 1 0\n",
                           "1 1\ntopics%2Ft 1 1 0 retention.ms\n", "1 1\ntopics%2Ft 1 1 0 x=1\n"})
    CHECK_FALSE(RetentionHistory::parse(text));
}
