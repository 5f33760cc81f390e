// Formats JSON like ZooKeeper's admin server. Source: JsonOutputter @ 3.8.0 (Jackson's DefaultPrettyPrinter).
#pragma once
#include <boost/json/fwd.hpp>
#include <string>

namespace kz::zk {

// Objects are indented by two spaces, arrays stay on one line, and doubles are formatted as in Java.
std::string jackson_text(const boost::json::value& value);

}  // namespace kz::zk
