// Patterns and case mapping beyond ASCII. tests/interop/test_jvm_security.py compares such cases with the JDK.
#include "core/text/java_regex.h"

#include <doctest/doctest.h>

#include "core/text/unicode.h"

namespace kz {

TEST_CASE("a pattern matches code points and has Java's classes and line rules") {
  const auto matches = [](const char* pattern, const std::string& text) {
    return JavaRegex::compile(pattern).value().matches(text);
  };
  CHECK(matches("a.c", "aéc"));
  CHECK(matches("\\p{Lu}\\p{IsL}\\P{L}", "Éя1"));
  CHECK(matches("\\p{L}", "A"));
  CHECK_FALSE(matches("\\p{L}", "\u0378"));  // not assigned
  CHECK_FALSE(matches("\\w", "é"));
  CHECK(matches("[\\W\\d]+", "é1"));
  CHECK(matches("(?i)[a-c]\\w\\Qx\\E", "BAX"));
  CHECK_FALSE(matches("(?i)\\W", "a"));
  CHECK_FALSE(matches(".*", "a\nb"));
  CHECK(matches("(?s).*", "a\nb"));
  CHECK(matches("a$\n", "a\n"));
  CHECK_FALSE(matches("a$\nb", "a\nb"));
  CHECK(matches("(?m)a$\n^b", "a\nb"));
  CHECK(matches("\\<\\u00e9\\x41\\x{1F511}\\0101\\>", "<éA\U0001F511A>"));
  CHECK(matches("[]a][^]a]", "]b"));
  for (const char* pattern :
       {"\\p{IsLatin}", "(?u)a", "(?x)a", "(?|a)", "(*FAIL)", "\\K", "\\u12", "a\\", "[[:alpha:]]"}) {
    CHECK_MESSAGE(!JavaRegex::compile(pattern), pattern);
  }
}

TEST_CASE("replace is String.replaceAll after a match of the whole text") {
  CHECK(JavaRegex::compile("(.*)")->replace("é", "<$1>") == "<é><>");
  CHECK(JavaRegex::compile("^(?<n>.*)")->replace("é", "<${n}>") == "<é>");
  CHECK(JavaRegex::compile("a")->replace("ab", "x") == std::nullopt);
}

TEST_CASE("split keeps bytes that are not UTF-8") {
  CHECK(JavaRegex::compile("é+")->split("\xff\xc3 ééü\xe2\x82é") ==
        std::vector<std::string_view>{"\xff\xc3 ", "ü\xe2\x82"});
}

TEST_CASE("case mapping is that of java.lang.String") {
  CHECK(to_lower_case("ÖL İ ΟΔΟΣ Σ\xff") == "öl i\u0307 οδος σ\xff");
  CHECK(to_upper_case("straße я") == "STRASSE Я");
  CHECK(to_upper_case("\uFB01") == std::nullopt);
}

}  // namespace kz
