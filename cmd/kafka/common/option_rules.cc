#include "cmd/kafka/common/option_rules.h"

#include <fmt/format.h>

#include "core/text/host_port.h"

namespace kz::cmd {

OptionRules& OptionRules::require(const OptionNames& required) {
  for (const auto name : required)
    reject_if(!parsed_.has(name), fmt::format(R"(Missing required argument "[{}]")", name));
  return *this;
}

OptionRules& OptionRules::exclude(std::string_view used, const OptionNames& invalid) {
  for (const auto name : invalid) {
    reject_if(name != used && parsed_.has(used) && parsed_.has(name),
              fmt::format(R"(Option "[{}]" can't be used with option "[{}]")", used, name));
  }
  return *this;
}

OptionRules& OptionRules::reject_if(bool violated, std::string_view message) {
  if (violated && ok()) result_ = failure(std::string(message));
  return *this;
}

Fallible<void> check_server_list(const std::string& servers) {
  const auto parsed = parse_bootstrap(servers);
  if (parsed.bad.empty() && !parsed.servers.empty()) return {};
  return failure("Please provide valid host:port like host1:9091,host2:9092\n");
}

Parsed with_command_config(Parsed parsed, const char* old_name) {
  if (const auto file = parsed.maybe(old_name)) parsed.values_["command-config"] = {*file};
  return parsed;
}

std::string only_one(const Parsed& parsed, const OptionNames& options) {
  std::string found;
  for (const auto name : options) {
    if (!parsed.has(name)) continue;
    if (!found.empty()) return {};
    found = name;
  }
  return found;
}

}  // namespace kz::cmd
