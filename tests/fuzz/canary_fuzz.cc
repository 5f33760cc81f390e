// Crashes on purpose within seconds, to show that the fuzzing setup reports findings.
#include <cstddef>
#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size >= 3 && data[0] == 'k' && data[1] == 'z' && data[2] == '!') std::abort();
  return 0;
}
