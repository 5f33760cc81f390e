// JSON as ZooKeeper's admin server writes it. Source: JsonOutputter @ 3.8.0 (Jackson's DefaultPrettyPrinter).
#pragma once
#include <boost/json/fwd.hpp>
#include <string>

namespace kz::zk {

// Objects indent by two, arrays stay on their line; a double looks as in Java.
std::string jackson_text(const boost::json::value& value);

}  // namespace kz::zk
