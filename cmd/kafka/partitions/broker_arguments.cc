#include "cmd/kafka/partitions/broker_arguments.h"

#include <string>

#include "core/text/number.h"

namespace kz::cmd {

std::expected<std::set<BrokerId>, UsageError> broker_arguments(const Parsed& parsed) {
  const auto invalid = [](const std::string& message) {
    return std::unexpected(
        UsageError{.message = message, .hint = suggest({"kz", "status"}) + " lists the brokers and their ids"});
  };
  if (parsed.words().empty()) return invalid("missing the id of a broker");
  std::set<BrokerId> ids;
  for (const std::string& word : parsed.words()) {
    const auto id = parse_integer_in<BrokerId>(word, 0);
    if (!id) return invalid("'" + word + "' is not a broker id");
    ids.insert(*id);
  }
  return ids;
}

}  // namespace kz::cmd
