// Fuzzes kafka-dump-log. The first byte selects the decoder and options, and the second splits the remaining input. The
// first part is the log. The second serves as the offset index, time index, transaction index and producer snapshot.
#include <cstdint>

#include "cmd/kafka/dump/dump_file.h"
#include "tests/fuzz/memory_fs.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz;
  if (size < 2) return 0;
  const size_t log_size = (size - 2) * data[1] / 255;
  const std::string rest(reinterpret_cast<const char*>(data) + 2, size - 2);
  const std::string stem = "/l/00000000000000000000", other_files = rest.substr(log_size);
  cmd::DumpOptions options;
  options.batches = {.records = true, .contents = true, .record_lines = (data[0] & 4) != 0};
  options.decoder.kind = static_cast<cmd::DecoderKind>(data[0] & 3);
  if ((data[0] & 8) != 0) options.decoder.value_class = "kafka.serializer.LongDecoder";
  options.batches.json = (data[0] & 32) != 0;
  options.index_sanity_only = (data[0] & 16) != 0;
  fuzz::MemoryFs fs({{stem + ".log", rest.substr(0, log_size)},
                     {stem + ".index", other_files},
                     {stem + ".timeindex", other_files},
                     {stem + ".txnindex", other_files},
                     {stem + ".snapshot", other_files}});
  const auto ignore = [](std::string_view) {};
  cmd::DumpFindings findings;
  for (const char* suffix : {".log", ".index", ".timeindex", ".txnindex", ".snapshot"}) {
    (void)cmd::dump_file(fs, stem + suffix, options, ignore, ignore, findings);
  }
  (void)findings.text();
  return 0;
}
