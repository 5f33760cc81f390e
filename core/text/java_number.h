// Formats floating-point numbers as Java does: 1024.0, 1.0E7, NaN.
#pragma once
#include <string>

namespace kz {

// Double.toString and Float.toString as of Java 19: the shortest representation that round-trips.
std::string java_double(double value);
std::string java_float(float value);

}  // namespace kz
