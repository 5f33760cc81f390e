// kz verifiable-producer and kz verifiable-consumer: clients for system tests. They report each send, fetch, commit and
// rebalance as a line of JSON on standard output.
// Source: VerifiableProducer.java, VerifiableConsumer.java @ 3.4.0.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "cmd/cli/command.h"
#include "cmd/terminal/output.h"

namespace kz::cmd {

inline constexpr Option kVerifiableServerOption{
    .name = "bootstrap-server",
    .kind = ArgKind::kString,
    .metavar = "HOST1:PORT1[,HOST2:PORT2[...]]",
    .help = "Brokers to connect to, as a comma-separated list of host:port.",
    .one_of = "servers"};
inline constexpr Option kVerifiableBrokerListOption{.name = "broker-list",
                                                    .kind = ArgKind::kString,
                                                    .metavar = "HOST1:PORT1[,HOST2:PORT2[...]]",
                                                    .help = "Deprecated alias of --bootstrap-server.",
                                                    .deprecated = "--bootstrap-server",
                                                    .one_of = "servers"};

extern const Command kVerifiableProducerCommand;
extern const Command kVerifiableConsumerCommand;

// Builds the JSON line for one event. The first two fields are "timestamp" and "name".
class Event {
 public:
  explicit Event(std::string_view name);
  Event& text(const char* key, std::string_view value);
  Event& null(const char* key);
  Event& number(const char* key, int64_t value);
  Event& number(const char* key, double value);
  Event& raw(const char* key, std::string_view json);  // `json` must be valid JSON
  void print(Output& out) const { out.line(json_ + "}"); }

 private:
  void key(const char* name);
  std::string json_;
};

}  // namespace kz::cmd
