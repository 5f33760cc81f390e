#include "core/zk/monitoring/jackson.h"

#include <boost/json.hpp>

#include "core/text/escape.h"
#include "core/text/utf8.h"
#include "core/zk/monitoring/monitor.h"

namespace kz::zk {
namespace {

namespace json = boost::json;

void print(std::string& out, const json::value& value, size_t level) {
  if (const auto* object = value.if_object()) {
    if (object->empty()) {
      out += "{ }";
      return;
    }
    out += '{';
    const char* separator = "\n";
    for (const auto& member : *object) {
      out += separator;
      out.append(2 * (level + 1), ' ');
      out += json::serialize(json::string(member.key())) + " : ";
      print(out, member.value(), level + 1);
      separator = ",\n";
    }
    out += '\n';
    out.append(2 * level, ' ');
    out += '}';
  } else if (const auto* array = value.if_array()) {
    out += '[';
    const char* separator = " ";
    for (const json::value& element : *array) {
      out += separator;
      print(out, element, level);
      separator = ", ";
    }
    out += " ]";
  } else if (const double* number = value.if_double()) {
    out += java_double_text(*number);
  } else {
    out += json::serialize(value);
  }
}

}  // namespace

std::string jackson_text(const json::value& value) {
  std::string out;
  print(out, value, 0);
  // Paths and identities come from clients. Any remaining control characters are inside strings, so this stays valid
  // JSON.
  return escape_controls(valid_utf8(std::move(out)));
}

}  // namespace kz::zk
