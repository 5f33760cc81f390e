#include "cmd/kafka/dump/dump_log.h"

#include <algorithm>
#include <cstdio>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/kafka/dump/dump_file.h"
#include "cmd/kafka/dump/dump_printer.h"
#include "cmd/kafka_client/plain_error.h"
#include "cmd/process/logging.h"
#include "cmd/terminal/output.h"
#include "cmd/tool/java_text.h"
#include "cmd/tool/tool.h"
#include "storage/kafka/names.h"

namespace kz::cmd {
namespace {

constexpr const char* kStringDecoder = "kafka.serializer.StringDecoder";

constexpr Option kDumpLogOptions[] = {
    {.name = "cluster-metadata-decoder", .help = "Decode the records of the KRaft metadata log as JSON."},
    {.name = "deep-iteration",
     .help = "Also print the records in each batch. Implied by --print-data-log and the decoder options."},
    {.name = "files",
     .kind = ArgKind::kString,
     .metavar = "String: file1, file2, ...",
     .help = "REQUIRED: comma-separated files to dump (.log, .index, .timeindex, .txnindex or .snapshot). A partition "
             "directory selects all such files in it."},
    {.name = "index-sanity-check",
     .help = "Only run the index checks that a broker runs at startup to decide whether to rebuild an index."},
    {.name = "key-decoder-class",
     .kind = ArgKind::kOptional,
     .help = "The key decoder: kafka.serializer.StringDecoder, LongDecoder, IntegerDecoder or DefaultDecoder.",
     .default_value = kStringDecoder},
    {.name = "max-bytes",
     .kind = ArgKind::kInt,
     .metavar = "Integer: size",
     .help = "Maximum number of bytes to read from each log segment.",
     .default_value = "2147483647",
     .unit = Unit::kBytes},
    {.name = "max-message-size",
     .kind = ArgKind::kInt,
     .metavar = "Integer: size",
     .help = "Size in bytes of the largest batch that an index entry may point to.",
     .default_value = "5242880",
     .unit = Unit::kBytes},
    {.name = "offsets-decoder",
     .help = "Decode the records of __consumer_offsets (offset commits and group metadata)."},
    {.name = "print-data-log", .help = "Print keys and values. Implied by the decoder options."},
    {.name = "remote-log-metadata-decoder", .help = "Decode the records of __remote_log_metadata (tiered storage)."},
    {.name = "share-group-state-decoder", .help = "Decode the records of __share_group_state (Kafka 4)."},
    {.name = "skip-record-metadata", .help = "Print only the key and value of each record, without its metadata."},
    {.name = "transaction-log-decoder", .help = "Decode the records of __transaction_state."},
    {.name = "value-decoder-class",
     .kind = ArgKind::kOptional,
     .help = "The value decoder. Accepts the same classes as --key-decoder-class.",
     .default_value = kStringDecoder},
    {.name = "verify-index-only", .help = "Verify indexes against their log segments without printing their entries."},
    kOutputOption,
};

DumpOptions read_dump_options(const Parsed& parsed) {
  DumpOptions o;
  const auto decoder = [&](const char* name) {
    const std::string given = parsed.get(name);
    return given.empty() ? kStringDecoder : given;
  };
  o.decoder.key_class = decoder("key-decoder-class");
  o.decoder.value_class = decoder("value-decoder-class");
  o.decoder.kind = parsed.has("offsets-decoder")               ? DecoderKind::kOffsets
                   : parsed.has("share-group-state-decoder")   ? DecoderKind::kShareState
                   : parsed.has("remote-log-metadata-decoder") ? DecoderKind::kRemoteLog
                   : parsed.has("transaction-log-decoder")     ? DecoderKind::kTransactions
                   : parsed.has("cluster-metadata-decoder")    ? DecoderKind::kClusterMetadata
                                                               : DecoderKind::kClasses;
  o.batches.contents = parsed.has("print-data-log") || o.decoder.kind != DecoderKind::kClasses ||
                       parsed.has("key-decoder-class") || parsed.has("value-decoder-class");
  o.batches.records = parsed.has("deep-iteration") || o.batches.contents;
  o.batches.record_lines = !parsed.has("skip-record-metadata");
  o.batches.json = parsed.has("output");
  o.index_sanity_only = parsed.has("index-sanity-check");
  o.verify_only = parsed.has("verify-index-only");
  o.message_size_max = parsed.number32("max-message-size");
  o.bytes_max = parsed.number32("max-bytes");
  return o;
}

// Expands a directory to the supported files in it. Apache's tool does not accept directories.
std::vector<std::string> expand_directory(storage::FileSystem& fs, const std::string& path) {
  const auto info = fs.stat(path);
  const auto names = info && info->directory ? fs.list(path) : Result<std::vector<std::string>>();
  if (!info || !info->directory || !names) return {path};
  std::vector<std::string> out;
  for (const std::string& name : *names) {
    const std::string_view suffix = std::string_view(name).substr(std::min(name.rfind('.'), name.size()));
    for (const std::string_view supported : {storage::kLogSuffix, storage::kIndexSuffix, storage::kTimeIndexSuffix,
                                             storage::kTxnIndexSuffix, storage::kSnapshotSuffix}) {
      if (suffix == supported) out.push_back(path + "/" + name);
    }
  }
  std::ranges::sort(out);
  return out;
}

int run_dump_log(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty()) {
    return usage_and_die(invocation,
                         "This tool helps to parse a log file and dump its contents to the console, useful for "
                         "debugging a seemingly corrupt log segment.");
  }
  if (!parsed.has("files")) return usage_and_die(invocation, "Missing required argument \"[files]\"");
  const DumpOptions options = read_dump_options(parsed);
  storage::FileSystem& fs = storage::posix_fs();
  Output out;
  DumpPrinter printer(format_of(parsed.get("output")), out);
  const auto print = [&](std::string_view text) { printer.put(text); };
  bool printed_error = false;
  const auto print_error = [&](std::string_view text) {
    printed_error = true;
    out.flush();
    std::fwrite(text.data(), 1, text.size(), stderr);
  };
  DumpFindings findings;
  for (const std::string& path : java_split(parsed.get("files"))) {
    const std::vector<std::string> expanded = expand_directory(fs, path);
    if (expanded.empty()) {
      printer.finish();
      const int status = finish_output(out, 1);
      report(invocation, {"java.io.FileNotFoundException", path + " contains no log files",
                          "--files takes a partition directory (TOPIC-PARTITION in one of log.dirs) or files in it"});
      return status;
    }
    for (const std::string& file : expanded) {
      if (const auto done = dump_file(fs, file, options, print, print_error, findings); !done) {
        ToolError e = done.error();
        printer.finish();
        const int status = finish_output(out, 1);
        // Apache's message for a name without an extension is only a string index, so `kz dump-log` replaces it.
        if (e.code == ToolErrc::kUnknownFileType && invocation.by_own_name()) e.message = file + " is not a log file";
        report(invocation, e);
        return status;
      }
      if (out.failed()) return finish_output(out, 0);
    }
  }
  printer.finish();
  const int status = finish_output(out, options.batches.json && (printed_error || findings.has_corruption()) ? 1 : 0);
  print_error(findings.text());
  return status;
}

}  // namespace

const Command kDumpLogCommand{
    .name = "dump-log",
    .aliases = {"kafka-dump-log", "kafka-dump-log.sh", "kafka.tools.DumpLogSegments",
                "org.apache.kafka.tools.DumpLogSegments"},
    .summary = "Print log segments and index files",
    .synopsis = "--files FILE[,FILE...] [--deep-iteration | --print-data-log | --offsets-decoder | ...]",
    .description =
        "Prints the batches, records, index entries, aborted transactions and producer state in the files of a "
        "partition directory. Works on files of Apache's brokers and of kz, even while the broker is running. "
        "Mismatches between an index and its log segment are printed last, on standard error.\n\n"
        "With --output, the exit status is 1 if a file is corrupt or cannot be read. Keys and values are printed as "
        "text, with U+FFFD in place of invalid UTF-8. Tables are printed at the end of each file, one per entry type. "
        "The other formats are streamed.",
    .options = kDumpLogOptions,
    .grammar = Grammar::kJoptUncaught,
    .run = run_dump_log,
    .value_error = report_value_error,
    .examples =
        "kz dump-log --files /var/lib/kafka/orders-0/00000000000000000000.log --print-data-log\n"
        "kz dump-log --files /var/lib/kafka/orders-0 -o table\n"};

}  // namespace kz::cmd
