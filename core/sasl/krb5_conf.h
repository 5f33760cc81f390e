// Finds the lines of a krb5.conf that Java accepts, and that MIT's library rejects or reads differently. The library's
// errors do not name a line. Pure functions.
// Source: sun.security.krb5.Config (OpenJDK 17); the manual page krb5.conf(5) of MIT Kerberos 1.20.
#pragma once
#include <string>
#include <string_view>

namespace kz::sasl {

// Returns "LINE: CAUSE: REMEDY" for the first such line, or "". It quotes nothing from the text.
std::string krb5_conf_advice(std::string_view text);

}  // namespace kz::sasl
