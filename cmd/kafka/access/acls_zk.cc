// kz acls --authorizer-properties: reads and writes the znodes of Kafka's AclAuthorizer (see
// core/broker/security/acl.h) and creates change notifications for the brokers. Source: AclAuthorizer.scala @ 3.4.0.
#include <algorithm>
#include <chrono>
#include <thread>

#include "cmd/kafka/access/acls.h"
#include "cmd/zk_client/zk_clusters.h"
#include "cmd/zk_client/znodes.h"
#include "core/broker/security/acl.h"
#include "core/config/config_table.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

using zk::KeeperCode;

constexpr int kAclWriteTries = 10;

std::expected<AclSet, ToolError> read_acls(const std::string& path, const std::string& text) {
  const auto stored = broker::decode_acls(text);
  if (!stored) return std::unexpected(illegal_argument(path + " does not contain a valid ACL: " + text));
  return *stored;
}

bool filter_matches(const AclResource& filter, const AclResource& resource) {
  broker::AclFilter stored;
  stored.type = filter.type;
  stored.pattern = filter.pattern;
  stored.name = filter.name;
  return stored.matches(resource);
}

class ZnodeAcls final : public AclStore {
 public:
  explicit ZnodeAcls(std::unique_ptr<Znodes> znodes) : zk_(std::move(znodes)) {}

  Done add(const AclResource& resource, const AclSet& entries) override {
    // The znode would be a child of another resource's, where nobody looks for it.
    if (resource.name.contains('/')) {
      return std::unexpected(
          illegal_argument("ACL binding contains invalid resource name: " + resource.name,
                           "a name in ZooKeeper cannot contain /; use a prefix that ends before it"));
    }
    return change(resource, [&](AclSet& all) { all.insert(entries.begin(), entries.end()); });
  }

  Done remove(const AclResource& filter, const AclSet& entries) override {
    KZ_TRY(const auto found, find({filter}));
    for (const auto& [resource, existing] : found) {
      auto done = change(resource, [&](AclSet& all) {
        if (entries.empty()) return all.clear();
        for (const AclEntry& e : entries) all.erase(e);
      });
      if (!done) return done;
    }
    return {};
  }

  std::expected<Acls, ToolError> find(const std::vector<AclResource>& filters) override {
    Acls out;
    for (const kafka::PatternType pattern : {kafka::PatternType::kLiteral, kafka::PatternType::kPrefixed}) {
      const std::string root = broker::acl_root_path(pattern);
      KZ_TRY(const auto types, zk_->children(root));
      for (const std::string& type_name : types) {
        const kafka::ResourceType type = kafka::resource_type(type_name);
        if (type == kafka::ResourceType::kUnknown) continue;
        KZ_TRY(const auto names, zk_->children(root + "/" + type_name));
        for (const std::string& name : names) {
          const AclResource resource{type, pattern, name};
          const auto matches = [&](const AclResource& filter) { return filter_matches(filter, resource); };
          if (!filters.empty() && std::ranges::none_of(filters, matches)) continue;
          const std::string path = broker::acl_path(resource);
          KZ_TRY(const std::string data, zk_->content(path));
          KZ_TRY(auto entries, read_acls(path, data));
          if (!entries.empty()) out[resource] = std::move(entries);
        }
      }
    }
    return out;
  }

 private:
  // Updates the entries of a resource with a conditional write. Retries if another client changed them concurrently.
  template <class Change>
  Done change(const AclResource& resource, Change update) {
    const std::string path = broker::acl_path(resource);
    for (int tries = 0; tries < kAclWriteTries; ++tries) {
      const auto node = zk_->get(path);
      if (!node && node.error().code != KeeperCode::kNoNode) {
        return std::unexpected(keeper_error(node.error().code, path));
      }
      const admin::Znode data = node.value_or(admin::Znode());
      KZ_TRY(const auto before, read_acls(path, data.data.value_or("")));
      AclSet after = before;
      update(after);
      // A write that is resent after a connection loss can fail although it was applied. Brokers must still be
      // notified.
      if (after == before) return tries == 0 ? Done{} : notify(resource);
      const KeeperCode code = after.empty() ? zk_->remove(path, data.stat.version)
                              : node        ? zk_->set(path, broker::encode_acls(after), data.stat.version)
                                            : zk_->create(path, broker::encode_acls(after));
      if (code == KeeperCode::kOk) return notify(resource);
      const bool raced =
          code == KeeperCode::kBadVersion || code == KeeperCode::kNodeExists || code == KeeperCode::kNoNode;
      if (!raced) return std::unexpected(keeper_error(code, path));
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return std::unexpected(ToolError("java.lang.IllegalStateException", "Failed to update ACLs for " + resource.text() +
                                                                            " after trying a maximum of " +
                                                                            std::to_string(kAclWriteTries) + " times"));
  }

  Done notify(const AclResource& r) {
    const std::string path = broker::acl_changes_path(r.pattern) + "/acl_changes_";
    const KeeperCode code = zk_->create(path, broker::encode_acl_change(r), zk::CreateMode::kPersistentSequential);
    if (code != KeeperCode::kOk) return std::unexpected(keeper_error(code, path));
    return {};
  }

  std::unique_ptr<Znodes> zk_;
};

}  // namespace

std::expected<std::unique_ptr<AclStore>, ToolError> acls_in_zookeeper(const Parsed& parsed) {
  const std::string authorizer = parsed.get("authorizer");
  if (!authorizer.empty() && authorizer != "kafka.security.authorizer.AclAuthorizer" &&
      authorizer != "kafka.security.auth.SimpleAclAuthorizer") {
    return std::unexpected(ToolError("java.lang.ClassNotFoundException", authorizer,
                                     "kz supports only kafka.security.authorizer.AclAuthorizer here; for other "
                                     "authorizers, use --bootstrap-server"));
  }
  std::map<std::string, std::string> properties;
  for (const auto& [key, value] : key_values(parsed.all("authorizer-properties"))) {
    if (value.empty()) return std::unexpected(illegal_argument("Missing value for key " + key));
    // The authorizer.zookeeper.* keys are aliases of the zookeeper.* keys.
    const std::string name = key.starts_with("authorizer.zookeeper.") ? key.substr(key.find('.') + 1) : key;
    properties[name == "zookeeper.url" ? "zookeeper.connect" : name] = value;
  }
  const std::string connect = properties["zookeeper.connect"];
  if (connect.empty()) {
    return std::unexpected(illegal_argument("Missing value for key zookeeper.connect",
                                            "for example --authorizer-properties zookeeper.connect=localhost:2181"));
  }
  for (const char* key : {"zookeeper.set.acl", "zookeeper.ssl.client.enable"}) {
    if (!properties.contains(key)) continue;
    if (const auto value = config::parse_config(*config::find_broker_key(key), properties[key]); !value)
      return std::unexpected(config_exception(value.error().text()));
  }
  ZkProperties tls;
  add_kafka_properties(properties, tls);
  if (const std::string file = parsed.get("zk-tls-config-file"); !file.empty()) {
    if (auto read = add_kafka_tls_file(file, tls); !read) return std::unexpected(illegal_argument(read.error().text()));
  }
  std::optional<bool> secure;
  if (const std::string value = properties["zookeeper.set.acl"]; !value.empty())
    secure = equals_ignore_case(trim(value), "true");
  KZ_TRY(auto znodes, open_cluster_znodes(connect, std::move(tls), secure));
  return std::make_unique<ZnodeAcls>(std::move(znodes));
}

}  // namespace kz::cmd
