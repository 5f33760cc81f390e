// Tests distinguished names against the output of OpenJDK 17's X500Principal.
#include "core/tls/x500_name.h"

#include <doctest/doctest.h>

#include <memory>
#include <tuple>
#include <vector>

using namespace kz::tls;

TEST_CASE("a certificate's subject is written as Java writes it") {
  using Entry = std::tuple<const char*, const char*, int>;  // type, value, set (-1 joins the previous RDN)
  const auto name = [](std::vector<Entry> entries) {
    const std::unique_ptr<X509_NAME, decltype(&X509_NAME_free)> n(X509_NAME_new(), &X509_NAME_free);
    for (const auto& [type, value, set] : entries) {
      X509_NAME_add_entry_by_txt(n.get(), type, MBSTRING_UTF8, reinterpret_cast<const unsigned char*>(value), -1, -1,
                                 set);
    }
    return x500_name(n.get());
  };
  CHECK(name({}) == "");
  CHECK(name({{"C", "DE", 0}, {"O", "a, b", 0}, {"CN", "x", 0}}) == "CN=x,O=a\\, b,C=DE");
  CHECK(name({{"CN", "a", 0}, {"O", "b", -1}, {"DC", "org", 0}}) == "DC=org,CN=a+O=b");
  CHECK(name({{"CN", "a=b#c", 0}}) == "CN=a\\=b\\#c");
  CHECK(name({{"CN", " a ", 0}}) == "CN=\\ a\\ ");
  CHECK(name({{"CN", "\xc3\xa4", 0}, {"ST", "s", 0}, {"UID", "u", 0}}) == "UID=u,ST=s,CN=\xc3\xa4");
  CHECK(name({{"emailAddress", "a@b", 0}}) == "1.2.840.113549.1.9.1=#1603614062");
  CHECK(name({{"serialNumber", "1", 0}}) == "2.5.4.5=#130131");
  const std::unique_ptr<X509_NAME, decltype(&X509_NAME_free)> universal(X509_NAME_new(), &X509_NAME_free);
  const unsigned char letter[] = {0, 0, 0, 'a'};
  X509_NAME_add_entry_by_txt(universal.get(), "CN", V_ASN1_UNIVERSALSTRING, letter, sizeof letter, -1, 0);
  CHECK(x500_name(universal.get()) == "CN=#1c0400000061");
}

TEST_CASE("a distinguished name is valid exactly if Java accepts it") {
  for (const char* good :
       {"CN=x",       "cn=x",     "",           "CN=",       "CN=a;O=b",    "CN=a+O=b",         "CN=a\\,b",
        "CN=\"a,b\"", "CN=a=b",   "CN=#0c0161", "1.2.3=x",   "OID.1.2.3=x", "EMAILADDRESS=a@b", "S=a",
        "CN = a",     "CN=a\\41", "CN=a#b",     "CN=a\nO=b", "1.2=x",       "CN=a, O=b",        " CN=a",
        "CN=a ",      "DNQ=a",    "IP=a"}) {
    CHECK_MESSAGE(valid_x500_name(good), good);
  }
  for (const char* bad : {"x",         "=x",
                          "CN",        "CN=a,",
                          "CN=a,,O=b", ",CN=a",
                          "CN=\"a",    "CN=a\"b",
                          "CN=#zz",    "foo=bar",
                          "E=a@b",     "CN=a\\",
                          "CN=a\\4",   "CN=a<b",
                          "CN=#",      "CN=a+",
                          "CN=a+b",    "CN=a\\q",
                          "3.2.1=x",   "1=x",
                          "CN=a;",     "CN=a b, O=\"x\"y",
                          "user:pw"}) {
    CHECK_MESSAGE(!valid_x500_name(bad), bad);
  }
}
