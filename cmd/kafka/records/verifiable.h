// kz verifiable-producer and verifiable-consumer: they say on standard output, event by event, what became of each
// record; tests of clusters read it. Source of behaviour: VerifiableProducer.java, VerifiableConsumer.java @ 3.4.0.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "cmd/cli/command.h"
#include "cmd/terminal/output.h"

namespace kz::cmd {

inline constexpr Option kVerifiableServerOption{.name = "bootstrap-server",
                                                .kind = ArgKind::kString,
                                                .metavar = "HOST1:PORT1[,HOST2:PORT2[...]]",
                                                .help = "The brokers to start from.",
                                                .one_of = "servers"};
inline constexpr Option kVerifiableBrokerListOption{.name = "broker-list",
                                                    .kind = ArgKind::kString,
                                                    .metavar = "HOST1:PORT1[,HOST2:PORT2[...]]",
                                                    .help = "The older name of --bootstrap-server.",
                                                    .deprecated = "--bootstrap-server",
                                                    .one_of = "servers"};

extern const Command kVerifiableProducerCommand;
extern const Command kVerifiableConsumerCommand;

// One event: a line of JSON that begins with the time and the event's name.
class Event {
 public:
  explicit Event(std::string_view name);
  Event& text(const char* key, std::string_view value);
  Event& null(const char* key);
  Event& number(const char* key, int64_t value);
  Event& number(const char* key, double value);
  Event& raw(const char* key, std::string_view json);  // true, [...]
  void print(Output& out) const { out.line(json_ + "}"); }

 private:
  void key(const char* name);
  std::string json_;
};

}  // namespace kz::cmd
