// Prints each kind of file in a partition directory as kafka-dump-log does. The files may be arbitrarily corrupt or in
// use by a running broker. Source: DumpLogSegments.scala @ 3.9.1.
#pragma once
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cmd/kafka/dump/batch_text.h"
#include "cmd/kafka/dump/record_decoder.h"
#include "storage/fs.h"

namespace kz::cmd {

struct DumpOptions {
  BatchTextOptions batches;
  DecoderChoice decoder;
  bool index_sanity_only = false;
  bool verify_only = false;  // check indexes against the log without printing them
  int32_t message_size_max = 5 * 1024 * 1024;
  int32_t bytes_max = INT32_MAX;  // per log file
};

// Collects the inconsistencies found in all files. Like Apache's tool, dump-log prints them last, on standard error.
class DumpFindings {
 public:
  using Pairs = std::vector<std::pair<int64_t, int64_t>>;
  // `file` is an absolute path.
  void index_mismatch(const std::string& file, Offset in_index, Offset in_log);
  void gaps(const std::string& file, const Pairs& pairs);
  void time_mismatch(const std::string& file, int64_t in_index, int64_t in_log);
  void time_out_of_order(const std::string& file, int64_t timestamp, int64_t before);
  void offset_not_found(const std::string& file, Offset in_index, Offset in_log);
  // Records corruption that the dump has already printed inline: a CRC mismatch or invalid trailing bytes.
  void mark_corrupt() { corrupt_ = true; }
  std::string text() const;
  // Returns whether any file is corrupt. Offset gaps are not corruption, because compaction creates them.
  bool has_corruption() const {
    return corrupt_ || !index_mismatches_.empty() || !time_mismatches_.empty() || !out_of_order_.empty() ||
           !not_found_.empty();
  }

 private:
  using ByFile = std::vector<std::pair<std::string, Pairs>>;
  static Pairs& of(ByFile& files, const std::string& file);
  ByFile index_mismatches_, gaps_, time_mismatches_, out_of_order_, not_found_;
  bool corrupt_ = false;
};

using TextSink = std::function<void(std::string_view)>;

// Prints one file to `out`, and the messages that Apache's tool writes immediately to standard error to `err`. A
// returned exception terminates the tool.
std::expected<void, ToolError> dump_file(storage::FileSystem& fs, const std::string& path, const DumpOptions& options,
                                         const TextSink& out, const TextSink& err, DumpFindings& findings);

// The printers for each file type. `file` is the path as java.io.File prints it.
std::expected<void, ToolError> dump_segment(storage::FileSystem& fs, const std::string& file,
                                            const DumpOptions& options, const TextSink& out, DumpFindings& findings);
std::expected<void, ToolError> dump_offset_index(storage::FileSystem& fs, const std::string& file,
                                                 const DumpOptions& options, const TextSink& out,
                                                 DumpFindings& findings);
std::expected<void, ToolError> dump_time_index(storage::FileSystem& fs, const std::string& file,
                                               const DumpOptions& options, const TextSink& out, DumpFindings& findings);
std::expected<void, ToolError> dump_txn_index(storage::FileSystem& fs, const std::string& file,
                                              const DumpOptions& options, const TextSink& out);
std::expected<void, ToolError> dump_snapshot(storage::FileSystem& fs, const std::string& file,
                                             const DumpOptions& options, const TextSink& out, const TextSink& err);
// Returns the line {"kind":"KIND","name":1,...}.
std::string json_line(std::string_view kind, std::initializer_list<std::pair<const char*, int64_t>> fields);

// Parses the base offset from a file name, or returns Java's NumberFormatException.
std::expected<Offset, ToolError> base_offset_of(const std::string& file);
// Returns the exception that Java throws if a file cannot be opened or read.
std::unexpected<ToolError> io_exception(const std::string& file, const Error& error);

}  // namespace kz::cmd
