// FaultRule: which requests of clients fail, and how. Plain data, with its parser.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "cmd/ui/api/common/input.h"

namespace kz::dev {

namespace json = boost::json;
namespace ui = cmd::ui;

// An API that rules can name.
struct FaultApi {
  std::string name;           // "offset-commit" or "zookeeper.set-data"
  std::vector<int32_t> keys;  // Kafka's API key, or ZooKeeper's opcodes
  std::vector<std::string> filters;
  std::vector<std::string> errors;  // those that its response can carry

  bool zookeeper() const { return name.starts_with("zookeeper."); }
};
const std::vector<FaultApi>& fault_apis();
// Accepts any spelling of the name, such as OffsetCommit. The error lists the valid names.
ui::ApiResult<const FaultApi*> find_fault_api(const std::string& name);
// Returns a name such as "offset-commit".
std::string kafka_api_name(int16_t key);

struct FaultRule {
  const FaultApi* api = nullptr;
  // An absent filter matches everything.
  std::optional<int64_t> broker, partition;
  std::optional<std::string> topic, group, client_id, path;
  // Exactly one of these three is set.
  std::optional<std::string> error;
  std::optional<int64_t> delay_ms;
  bool drop_response = false;
  int32_t error_code = 0;  // of `error`, in the API's protocol

  std::optional<int64_t> times;
  int64_t id = 0;
  int64_t claims = 0, hits = 0;  // see RuleSet::Hit

  bool active() const { return !times || claims < *times; }
  // The fields that parse_rule() reads.
  json::object definition() const;
  // The schema DevFault of the HTTP API.
  json::object to_json() const;
};

// An error about a name lists the valid choices.
ui::ApiResult<FaultRule> parse_rule(ui::Input& input, const std::string& data_dir);

}  // namespace kz::dev
