#include "core/kafka/storage_format/metadata_records.h"

#include <span>
#include <vector>

#include "core/bytes/reader.h"
#include "core/kafka/json_text.h"
#include "core/kafka/uuid.h"

namespace kz::kafka {
namespace {

enum FieldType : uint8_t { kBool, kInt8, kInt16, kUint16, kInt32, kInt64, kFloat64, kUuid, kString, kBytes, kStruct };

// One field of a schema. All metadata records are flexible: lengths are compact, and tagged fields come last.
struct Field {
  const char* name;
  FieldType type;
  int16_t first_version = 0;
  bool is_list = false;
  bool is_nullable = false;
  int8_t tag = -1;
  const char* default_json = "";  // a tagged field with this value is not printed
  std::span<const Field> fields{};

  constexpr Field(const char* n, FieldType t) : name(n), type(t) {}
  constexpr Field(const char* n, std::span<const Field> f) : name(n), type(kStruct), is_list(true), fields(f) {}
  constexpr Field since(int16_t version) const {
    Field f = *this;
    f.first_version = version;
    return f;
  }
  constexpr Field list() const {
    Field f = *this;
    f.is_list = true;
    return f;
  }
  constexpr Field nullable() const {
    Field f = *this;
    f.is_nullable = true;
    return f;
  }
  constexpr Field tagged(int8_t number, const char* default_text) const {
    Field f = *this;
    f.tag = number;
    f.default_json = default_text;
    return f;
  }
};
struct Record {
  uint32_t api_key;
  uint32_t version_max;
  const char* name;
  std::span<const Field> fields;
};

constexpr Field kBrokerEndpoint[] = {
    {"Name", kString}, {"Host", kString}, {"Port", kUint16}, {"SecurityProtocol", kInt16}};
constexpr Field kBrokerFeature[] = {
    {"Name", kString}, {"MinSupportedVersion", kInt16}, {"MaxSupportedVersion", kInt16}};
constexpr Field kRegisterBrokerRecord[] = {{"BrokerId", kInt32},
                                           Field("IsMigratingZkBroker", kBool).since(2),
                                           {"IncarnationId", kUuid},
                                           {"BrokerEpoch", kInt64},
                                           {"EndPoints", kBrokerEndpoint},
                                           {"Features", kBrokerFeature},
                                           Field("Rack", kString).nullable(),
                                           {"Fenced", kBool},
                                           Field("InControlledShutdown", kBool).since(1),
                                           Field("LogDirs", kUuid).since(3).list().tagged(0, "[]")};
constexpr Field kUnregisterBrokerRecord[] = {{"BrokerId", kInt32}, {"BrokerEpoch", kInt64}};
constexpr Field kTopicRecord[] = {{"Name", kString}, {"TopicId", kUuid}};
constexpr Field kPartitionRecord[] = {
    {"PartitionId", kInt32},
    {"TopicId", kUuid},
    Field("Replicas", kInt32).list(),
    Field("Isr", kInt32).list(),
    Field("RemovingReplicas", kInt32).list(),
    Field("AddingReplicas", kInt32).list(),
    {"Leader", kInt32},
    Field("LeaderRecoveryState", kInt8).tagged(0, "0"),
    {"LeaderEpoch", kInt32},
    {"PartitionEpoch", kInt32},
    Field("Directories", kUuid).since(1).list(),
    Field("EligibleLeaderReplicas", kInt32).since(2).list().nullable().tagged(1, "null"),
    Field("LastKnownElr", kInt32).since(2).list().nullable().tagged(2, "null")};
constexpr Field kConfigRecord[] = {
    {"ResourceType", kInt8}, {"ResourceName", kString}, {"Name", kString}, Field("Value", kString).nullable()};
constexpr Field kPartitionChangeRecord[] = {
    {"PartitionId", kInt32},
    {"TopicId", kUuid},
    Field("Isr", kInt32).list().nullable().tagged(0, "null"),
    Field("Leader", kInt32).tagged(1, "-2"),
    Field("Replicas", kInt32).list().nullable().tagged(2, "null"),
    Field("RemovingReplicas", kInt32).list().nullable().tagged(3, "null"),
    Field("AddingReplicas", kInt32).list().nullable().tagged(4, "null"),
    Field("LeaderRecoveryState", kInt8).tagged(5, "-1"),
    Field("Directories", kUuid).since(1).list().nullable().tagged(8, "null"),
    Field("EligibleLeaderReplicas", kInt32).since(2).list().nullable().tagged(6, "null"),
    Field("LastKnownElr", kInt32).since(2).list().nullable().tagged(7, "null")};
constexpr Field kFenceBrokerRecord[] = {{"Id", kInt32}, {"Epoch", kInt64}};
constexpr Field kUnfenceBrokerRecord[] = {{"Id", kInt32}, {"Epoch", kInt64}};
constexpr Field kRemoveTopicRecord[] = {{"TopicId", kUuid}};
constexpr Field kDelegationTokenRecord[] = {
    {"Owner", kString},         {"Requester", kString},   Field("Renewers", kString).list(),
    {"IssueTimestamp", kInt64}, {"MaxTimestamp", kInt64}, {"ExpirationTimestamp", kInt64},
    {"TokenId", kString}};
constexpr Field kUserScramCredentialRecord[] = {{"Name", kString},     {"Mechanism", kInt8},  {"Salt", kBytes},
                                                {"StoredKey", kBytes}, {"ServerKey", kBytes}, {"Iterations", kInt32}};
constexpr Field kFeatureLevelRecord[] = {{"Name", kString}, {"FeatureLevel", kInt16}};
constexpr Field kEntityData[] = {{"EntityType", kString}, Field("EntityName", kString).nullable()};
constexpr Field kClientQuotaRecord[] = {
    {"Entity", kEntityData}, {"Key", kString}, {"Value", kFloat64}, {"Remove", kBool}};
constexpr Field kProducerIdsRecord[] = {{"BrokerId", kInt32}, {"BrokerEpoch", kInt64}, {"NextProducerId", kInt64}};
constexpr Field kBrokerRegistrationChangeRecord[] = {{"BrokerId", kInt32},
                                                     {"BrokerEpoch", kInt64},
                                                     Field("Fenced", kInt8).tagged(0, "0"),
                                                     Field("InControlledShutdown", kInt8).since(1).tagged(1, "0"),
                                                     Field("LogDirs", kUuid).since(2).list().tagged(2, "[]")};
constexpr Field kAccessControlEntryRecord[] = {
    {"Id", kUuid},          {"ResourceType", kInt8}, {"ResourceName", kString}, {"PatternType", kInt8},
    {"Principal", kString}, {"Host", kString},       {"Operation", kInt8},      {"PermissionType", kInt8}};
constexpr Field kRemoveAccessControlEntryRecord[] = {{"Id", kUuid}};
constexpr Field kZkMigrationStateRecord[] = {{"ZkMigrationState", kInt8}};
constexpr Field kRemoveUserScramCredentialRecord[] = {{"Name", kString}, {"Mechanism", kInt8}};
constexpr Field kBeginTransactionRecord[] = {Field("Name", kString).nullable().tagged(0, "null")};
constexpr Field kAbortTransactionRecord[] = {Field("Reason", kString).nullable().tagged(0, "null")};
constexpr Field kRemoveDelegationTokenRecord[] = {{"TokenId", kString}};
constexpr Field kControllerEndpoint[] = {
    {"Name", kString}, {"Host", kString}, {"Port", kUint16}, {"SecurityProtocol", kInt16}};
constexpr Field kControllerFeature[] = {
    {"Name", kString}, {"MinSupportedVersion", kInt16}, {"MaxSupportedVersion", kInt16}};
constexpr Field kRegisterControllerRecord[] = {{"ControllerId", kInt32},
                                               {"IncarnationId", kUuid},
                                               {"ZkMigrationReady", kBool},
                                               {"EndPoints", kControllerEndpoint},
                                               {"Features", kControllerFeature}};

constexpr Record kRecords[] = {
    {0, 3, "RegisterBrokerRecord", kRegisterBrokerRecord},
    {1, 0, "UnregisterBrokerRecord", kUnregisterBrokerRecord},
    {2, 0, "TopicRecord", kTopicRecord},
    {3, 2, "PartitionRecord", kPartitionRecord},
    {4, 0, "ConfigRecord", kConfigRecord},
    {5, 2, "PartitionChangeRecord", kPartitionChangeRecord},
    {7, 0, "FenceBrokerRecord", kFenceBrokerRecord},
    {8, 0, "UnfenceBrokerRecord", kUnfenceBrokerRecord},
    {9, 0, "RemoveTopicRecord", kRemoveTopicRecord},
    {10, 0, "DelegationTokenRecord", kDelegationTokenRecord},
    {11, 0, "UserScramCredentialRecord", kUserScramCredentialRecord},
    {12, 0, "FeatureLevelRecord", kFeatureLevelRecord},
    {14, 0, "ClientQuotaRecord", kClientQuotaRecord},
    {15, 0, "ProducerIdsRecord", kProducerIdsRecord},
    {17, 2, "BrokerRegistrationChangeRecord", kBrokerRegistrationChangeRecord},
    {18, 0, "AccessControlEntryRecord", kAccessControlEntryRecord},
    {19, 0, "RemoveAccessControlEntryRecord", kRemoveAccessControlEntryRecord},
    {20, 0, "NoOpRecord", {}},
    {21, 0, "ZkMigrationStateRecord", kZkMigrationStateRecord},
    {22, 0, "RemoveUserScramCredentialRecord", kRemoveUserScramCredentialRecord},
    {23, 0, "BeginTransactionRecord", kBeginTransactionRecord},
    {24, 0, "EndTransactionRecord", {}},
    {25, 0, "AbortTransactionRecord", kAbortTransactionRecord},
    {26, 0, "RemoveDelegationTokenRecord", kRemoveDelegationTokenRecord},
    {27, 0, "RegisterControllerRecord", kRegisterControllerRecord},
};

class RecordPrinter {
 public:
  RecordPrinter(Reader& reader, uint32_t version) : r_(reader), version_(version) {}

  void object(std::span<const Field> fields, std::string& out) {
    std::vector<std::string> values(fields.size());
    for (size_t i = 0; i < fields.size(); ++i) {
      if (fields[i].tag < 0 && has(fields[i])) value(fields[i], values[i]);
    }
    for (uint32_t count = r_.uvarint(); count > 0 && r_.ok(); --count) {
      const uint32_t tag = r_.uvarint();
      const uint32_t size = r_.uvarint();
      const size_t field_end = r_.position() + size;
      size_t i = 0;
      while (i < fields.size() && (fields[i].tag < 0 || static_cast<uint32_t>(fields[i].tag) != tag)) ++i;
      if (i < fields.size() && has(fields[i])) {
        values[i].clear();
        value(fields[i], values[i]);
        if (r_.ok() && r_.position() != field_end) r_.set_failed();
        if (values[i] == fields[i].default_json) values[i].clear();
      } else {
        r_.skip(size);
      }
    }
    out += '{';
    for (size_t i = 0; i < fields.size(); ++i) {
      if (values[i].empty()) continue;
      if (!out.ends_with('{')) out += ',';
      json_key(out, fields[i].name);
      out += values[i];
    }
    out += '}';
  }

 private:
  bool has(const Field& f) const { return version_ >= static_cast<uint32_t>(f.first_version); }

  // Reads a compact length, where -1 means null.
  int64_t length(const Field& f) {
    const int64_t n = int64_t{r_.uvarint()} - 1;
    if (n < 0 && !f.is_nullable) r_.set_failed();
    return n;
  }
  void value(const Field& f, std::string& out) {
    if (!f.is_list) return element(f, out);
    int64_t n = length(f);
    if (n < 0) {
      out += "null";
      return;
    }
    out += '[';
    // Every element consumes at least one byte, so an inflated count stops at the end of the input.
    for (bool first = true; n > 0 && r_.ok(); --n, first = false) {
      if (!first) out += ',';
      element(f, out);
    }
    out += ']';
  }
  void element(const Field& f, std::string& out) {
    switch (f.type) {
      case kBool:
        out += r_.boolean() ? "true" : "false";
        return;
      case kInt8:
        return json_number(out, int64_t{r_.i8()});
      case kInt16:
        return json_number(out, int64_t{r_.i16()});
      case kUint16:
        return json_number(out, int64_t{r_.u16()});
      case kInt32:
        return json_number(out, int64_t{r_.i32()});
      case kInt64:
        return json_number(out, r_.i64());
      case kFloat64:
        return json_number(out, r_.f64());
      case kUuid: {
        Uuid id;
        id.high = r_.u64();
        id.low = r_.u64();
        return json_string(out, id.to_string());
      }
      case kString:
      case kBytes: {
        const int64_t n = length(f);
        if (n < 0) {
          out += "null";
        } else if (const Bytes bytes = r_.raw(static_cast<size_t>(n)); f.type == kString) {
          json_string(out, as_text(bytes));
        } else {
          json_bytes(out, bytes);
        }
        return;
      }
      case kStruct:
        return object(f.fields, out);
    }
  }

  Reader& r_;
  uint32_t version_;
};

// Converts "RegisterBrokerRecord" to "REGISTER_BROKER_RECORD".
std::string constant_name(const char* name) {
  std::string out;
  for (const char* c = name; *c != 0; ++c) {
    const bool capital = *c >= 'A' && *c <= 'Z';
    if (capital && c != name && c[-1] >= 'a' && c[-1] <= 'z') out += '_';
    out += capital ? *c : static_cast<char>(*c - 'a' + 'A');
  }
  return out;
}

}  // namespace

Fallible<void> metadata_record_json(Bytes record, std::string& out) {
  Reader r(record);
  const uint32_t frame = r.uvarint();
  if (!r.ok()) return failure("Error while reading frame version");
  if (frame == 0) {
    return failure(
        "Could not deserialize metadata record with frame version 0. Note that upgrades from the preview release of "
        "KRaft in 2.8 to newer versions are not supported.");
  }
  if (frame != 1) {
    return failure("Could not deserialize metadata record due to unknown frame version " + std::to_string(frame) +
                   "(only frame version 1 is supported)");
  }
  const uint32_t api_key = r.uvarint();
  if (!r.ok()) return failure("Error while reading type");
  const uint32_t version = r.uvarint();
  if (!r.ok()) return failure("Error while reading version");
  const Record* known = nullptr;
  for (const Record& candidate : kRecords) {
    if (candidate.api_key == api_key) known = &candidate;
  }
  if (known == nullptr) {
    return failure("org.apache.kafka.common.errors.UnsupportedVersionException: Unknown metadata id " +
                   std::to_string(api_key));
  }
  const size_t before = out.size();
  out += "{\"type\":\"" + constant_name(known->name) + "\",\"version\":" + std::to_string(version) + ",\"data\":";
  if (version <= known->version_max) RecordPrinter(r, version).object(known->fields, out);
  out += '}';
  if (r.ok() && version <= known->version_max && r.at_end()) return {};
  out.resize(before);
  if (!r.ok() || version > known->version_max)
    return failure("Failed to deserialize record with type " + std::to_string(api_key));
  return failure("Found " + std::to_string(r.remaining()) + " byte(s) of garbage after " + std::to_string(api_key));
}

}  // namespace kz::kafka
