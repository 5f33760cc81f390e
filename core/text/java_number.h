// Floating point numbers as Java prints them: 1024.0, 1.0E7, NaN.
#pragma once
#include <string>

namespace kz {

// Double.toString and Float.toString (the shortest digits that read back the same, as since Java 19).
std::string java_double(double value);
std::string java_float(float value);

}  // namespace kz
