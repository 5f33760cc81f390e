// The protocol between `kz deploy` and its agent, which is the same binary running on a host.
//
// A request is a struct with a name (kName) and a response type (Response). Both are described for Boost.JSON. On the
// agent's standard input and output, each message is one line of JSON:
//
//   request  := {"op": NAME, "body": VALUE}
//   response := {"body": VALUE} | {"failure": Failure}
//
// An empty line is a keepalive. The agent exits at the end of its input or after 30 seconds of silence, which releases
// the host's lock.
//
// `kz deploy` branches on these codes of a Failure:
//   kUnreachable  ssh failed, or the connection to the agent was lost
//   kLocked       another operator holds the host's lock
//   kUnavailable  a server did not respond; a retry may succeed
//   kCancelled    Ctrl-C
//   kForeign      the host belongs to another cluster
#pragma once
#include <boost/describe.hpp>
#include <boost/json/value.hpp>
#include <boost/json/value_from.hpp>
#include <boost/json/value_to.hpp>
#include <exception>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/failure.h"

namespace kz {

#define KZ_ERRC_NAME(name, text) name,
BOOST_DESCRIBE_ENUM(Errc, KZ_ERRC_TABLE(KZ_ERRC_NAME))
#undef KZ_ERRC_NAME
BOOST_DESCRIBE_STRUCT(Failure, (), (message, cause, remedy, code))

}  // namespace kz

namespace kz::deploy {

// The response of a request that returns nothing.
struct Done {
  bool changed = false;
};
BOOST_DESCRIBE_STRUCT(Done, (), (changed))

// Converts JSON to a described struct.
template <class T>
Fallible<T> decode_message(const boost::json::value& json) {
  try {
    return boost::json::value_to<T>(json);
  } catch (const std::exception& error) {
    return failure(std::string("invalid message between kz deploy and its agent: ") + error.what());
  }
}

// The connection to the agent of one host. Calls block. Not thread-safe, but each Agent may be used by another thread.
class Agent {
 public:
  virtual ~Agent() = default;

  template <class Request>
  Fallible<typename Request::Response> call(const Request& request) {
    KZ_TRY(auto response, exchange(Request::kName, boost::json::value_from(request)));
    return decode_message<typename Request::Response>(response);
  }

  // Fails with kUnreachable if the connection is lost. The message of every failure starts with the host's name.
  virtual Fallible<boost::json::value> exchange(std::string_view name, boost::json::value body) = 0;
  // Installs a binary of the operator's machine as bin/kz-SHA256 unless it is there, and checks that it runs.
  virtual Fallible<Done> install_binary(const std::string& path, const std::string& sha256) = 0;
};

}  // namespace kz::deploy
