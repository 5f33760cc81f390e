#include "core/broker/zk/zk_reads.h"

#include <fmt/format.h>

#include "core/broker/zk/zk_batch.h"
#include "core/text/escape.h"

namespace kz::broker {
namespace {

void list_entities_below(ZkPort& zk, std::vector<std::string> folders, std::vector<std::string> found,
                         std::move_only_function<void(ConfigEntities)> done) {
  if (folders.empty()) return done(std::move(found));
  std::vector<ZkRequest> reads;
  for (const std::string& folder : folders) reads.push_back(ZkRequest::children("/config/" + folder));
  auto listed = [&zk, requested = std::move(folders), all = std::move(found),
                 d = std::move(done)](const std::vector<ZkResult>& lists) mutable {
    std::vector<std::string> deeper;
    for (size_t i = 0; i < requested.size(); ++i) {
      if (read_failed(lists[i])) return d(std::unexpected(lists[i]));
      for (const std::string& name : lists[i].children) {
        all.push_back(requested[i] + "/" + name);
        if (requested[i] == "users") deeper.push_back(all.back() + "/clients");
      }
    }
    list_entities_below(zk, std::move(deeper), std::move(all), std::move(d));
  };
  zk_all(zk, std::move(reads), std::move(listed));
}

}  // namespace

std::string read_failure(const ZkResult& r) {
  const char* remedy = r.code == ZkCode::kNoAuth ? "grant the broker's principal read permission (kz zk-cli setAcl)"
                       : r.code == ZkCode::kMarshalling
                           ? "raise the response size limit (-Djute.maxbuffer=BYTES in KAFKA_OPTS)"
                           : "try again";
  return fmt::format("ZooKeeper returned {} for a read of {}: {}", zk_code_name(r.code), r.path, remedy);
}

std::string invalid_config_message(const std::string& path) {
  return fmt::format(R"(The znode {0} holds no valid configuration: rewrite it with every value in quotes )"
                     R"((kz zk-cli set {1} '{{"version":1,"config":{{"KEY":"VALUE"}}}}'))",
                     path, shell_quote_for_display(path));
}

std::string invalid_assignment_message(const std::string& path) {
  return fmt::format("The znode {0} holds no valid replica assignment: correct it (kz zk-cli set {0} JSON)", path);
}

Fallible<ConfigMap> stored_config(const ZkResult& r) {
  if (read_failed(r)) return failure(read_failure(r));
  auto config = zkdata::decode_config(r.data);
  if (!config) return failure(invalid_config_message(r.path));
  return std::move(*config);
}

void list_config_entities(ZkPort& zk, std::vector<std::string> types,
                          std::move_only_function<void(ConfigEntities)> done) {
  list_entities_below(zk, std::move(types), {}, std::move(done));
}

}  // namespace kz::broker
