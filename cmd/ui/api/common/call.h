// Call is one API request as a handler sees it. Services is the state that all calls share.
#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/ui/api/common/audit_log.h"
#include "cmd/ui/api/common/cluster.h"
#include "cmd/ui/api/common/dev_request.h"
#include "cmd/ui/api/common/input.h"
#include "cmd/ui/security/logins.h"
#include "cmd/ui/security/proxy_login.h"
#include "core/base/failure.h"
#include "core/kafka/acl.h"
#include "core/record_schema/record_codec.h"
#include "core/text/join.h"
#include "net/http/async_http_server.h"

namespace kz::cmd::ui {

// A schema from --key-schema or --value-schema.
struct SchemaFile {
  std::string path{}, message{};
  schema::ChosenSchema schema{};
};
// By topic, and then by "key" or "value".
using SchemaFiles = std::map<std::pair<std::string, std::string>, SchemaFile>;

// Use it only on the reactor's thread.
struct Services {
  explicit Services(net::Reactor& owner)
      : reactor(owner),
        workers(owner, "kz-ui-work", 3),
        hashers(owner, "kz-ui-login", 1),
        decoders(owner, "kz-ui-decode", 4) {}

  // If not, everyone is an administrator.
  bool requires_login() const { return !users.empty() || !proxy.peers.empty(); }

  net::Reactor& reactor;
  Workers workers, hashers;
  FairWorkers decoders;
  AuditLog audit_log;
  std::vector<std::unique_ptr<Cluster>> clusters;
  Users users;
  ProxyLogin proxy;
  Sessions sessions;
  LoginThrottle throttle;
  std::string cookie_name;
  SchemaFiles schema_files;
  bool read_only = false;
  DevHandler dev;  // empty outside `kz dev`
};

// The description of a change, for its preview, its response and the audit log. It must not contain secrets.
struct Change {
  void add(const std::string& subject, const std::optional<std::string>& before,
           const std::optional<std::string>& after);
  // Appends a line to `command`.
  void add_command(const ShellCommand& line) { append_separated(command, "\n", line.text()); }

  std::string summary;
  json::array changes;
  std::vector<std::string> warnings;
  std::string command;
  json::object apply;  // absolute values, which the client lays over the previewed request to carry out this very plan
};

// The filter, offset and limit parameters of a list.
class Page {
 public:
  explicit Page(Input& query);
  bool matches(std::string_view name) const;
  bool is_filter(std::string_view name) const;

  template <class T>
  std::span<const T> slice(const std::vector<T>& items) const {
    const size_t first = std::min(offset_, items.size());
    return std::span(items).subspan(first, std::min(limit_, items.size() - first));
  }
  static json::value result(size_t total, json::array items);
  // The same for rows that are all in their JSON form already.
  json::value result(const std::vector<json::value>& rows) const;

 private:
  std::string filter_;
  size_t offset_, limit_;
};

// Serializes JSON for a response. Names from the cluster may be invalid UTF-8, which is replaced.
std::string json_text_of(const json::value& value);

class Call {
 public:
  Call(Services& shared, std::shared_ptr<net::HttpExchange> http, Input parameters, Input fields)
      : services(shared), exchange(std::move(http)), query(std::move(parameters)), body(std::move(fields)) {}

  // Every handler calls one of these two after it has read its input. connect() also needs a responsive broker.
  ApiResult<void> check_input() const;
  Task<ApiResult<void>> connect();
  // Sets `user` and `grants` from the session or from the proxy's headers.
  void identify();
  // Fails unless the user has the permission in the request's cluster. `topic_name` may be empty; see Grant::allows().
  ApiResult<void> require(Permission needed, const std::string& topic_name) const;
  // Whether the user has the permission for at least some topics of that cluster.
  bool covers(Permission needed, std::string_view cluster_name) const;

  // Who holds this request's share of the limits: the user, or else the client's network.
  std::string holder() const;

  // The client with the timeout that suits this request.
  admin::Client& client() const { return exchange->request.method == "POST" ? cluster->writer() : cluster->reader(); }

  // States which ACL the following requests need. Brokers name only the resource type when they deny a request.
  void needs(kafka::AclOperation operation, kafka::ResourceType type, std::string_view name = kafka::kAnyResource);
  void needs_on_znode(std::string operation, std::string path) {
    znode_need_ = MissingAcl{std::move(operation), "ZNODE", std::move(path)};
  }
  // Adds the missing ACL to the error of a denied request.
  ApiError explain(ApiError error) const;

  // States a fact that the change is based on. Call it before changing anything. If the request comes from a preview,
  // it fails with kConflict unless the value is the previewed one, or `planned` because the change was already made.
  ApiResult<void> based_on(const std::string& subject, const std::string& now,
                           const std::optional<std::string>& planned = {});
  // The response to a change or its preview.
  json::value change_result() const;
  AuditEntry audit_entry() const;

  // Starts a streamed response with `headers` and this content type.
  void begin_stream(std::string_view content_type);
  bool streaming() const { return streaming_; }
  // These complete when the data has left the process, so a slow client slows the handler down.
  Task<void> write(std::string data);
  Task<void> send_event(const char* name, const json::value& data);
  static std::string event_text(std::string_view name, const json::value& data);

  Services& services;
  const std::shared_ptr<net::HttpExchange> exchange;
  Input query, body;
  std::string_view route;      // its pattern
  Cluster* cluster = nullptr;  // set if the route has {cluster}
  std::string topic, broker;   // the route's {topic} and {broker}
  std::string token;           // of the session cookie
  std::optional<std::string> user;
  bool by_proxy = false;  // the user has no session
  Grants grants;          // with read_only applied
  std::string scope;  // the name of the cluster that the request is about, which may not exist; empty if there is none
  bool dry_run = false;
  std::map<std::string, std::string> basis;  // what the preview passed to based_on(); empty without a preview
  net::HttpHeaders headers;                  // of the response
  Change change;

 private:
  std::map<kafka::ResourceType, std::pair<kafka::AclOperation, std::string>> needs_;
  std::optional<MissingAcl> znode_need_;
  bool streaming_ = false;
};

// The result of a handler. That of a handler that has begun a stream is ignored unless it is an error.
using Response = Task<ApiResult<json::value>>;

// Reads a topic name, or a list of at least one.
std::string read_topic(Input& input, std::string_view key);
std::vector<std::string> read_topics(Input& input, std::string_view key);
// Adds the option of `kz acls` that names this resource.
void add_resource_option(ShellCommand& command, kafka::ResourceType type, const std::string& name);
// Formats broker ids or partition numbers as "1,2,3".
std::string id_list(const std::vector<int32_t>& ids);
// "topic orders" for one name, and "3 topics" for several.
std::string name_or_count(const std::vector<std::string>& names, std::string_view noun);

}  // namespace kz::cmd::ui
