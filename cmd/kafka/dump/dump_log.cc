#include "cmd/kafka/dump/dump_log.h"

#include <algorithm>
#include <cstdio>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/plain_error.h"
#include "cmd/kafka/common/tool.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/kafka/dump/dump_file.h"
#include "cmd/kafka/dump/dump_printer.h"
#include "cmd/process/logging.h"
#include "cmd/terminal/output.h"
#include "storage/kafka/names.h"

namespace kz::cmd {
namespace {

constexpr const char* kStringDecoder = "kafka.serializer.StringDecoder";

constexpr Option kDumpLogOptions[] = {
    {.name = "cluster-metadata-decoder", .help = "Show records of a KRaft controller's log as JSON."},
    {.name = "deep-iteration",
     .help = "Show the records of each batch too. Follows from --print-data-log and the decoders."},
    {.name = "files",
     .kind = ArgKind::kString,
     .metavar = "String: file1, file2, ...",
     .help = "REQUIRED: the files to show, separated by commas: .log, .index, .timeindex, .txnindex, .snapshot; or a "
             "partition's directory for all that are in it."},
    {.name = "index-sanity-check",
     .help = "Only check indexes as a broker does when it starts, which rebuilds those that fail."},
    {.name = "key-decoder-class",
     .kind = ArgKind::kOptional,
     .metavar = "String",
     .help = "How keys are shown: kafka.serializer.StringDecoder, LongDecoder, IntegerDecoder or DefaultDecoder.",
     .default_value = kStringDecoder},
    {.name = "max-bytes",
     .kind = ArgKind::kInt,
     .metavar = "Integer: size",
     .help = "Read no more than this of each log.",
     .default_value = "2147483647"},
    {.name = "max-message-size",
     .kind = ArgKind::kInt,
     .metavar = "Integer: size",
     .help = "The largest batch that an index may name.",
     .default_value = "5242880"},
    {.name = "offsets-decoder", .help = "Show records of __consumer_offsets: commits and groups."},
    {.name = "print-data-log", .help = "Show keys and values. Follows from the decoders."},
    {.name = "remote-log-metadata-decoder", .help = "Show records of __remote_log_metadata, of tiered storage."},
    {.name = "share-group-state-decoder", .help = "Show records of __share_group_state, of Kafka 4."},
    {.name = "skip-record-metadata", .help = "Of records show keys and values alone."},
    {.name = "transaction-log-decoder", .help = "Show records of __transaction_state."},
    {.name = "value-decoder-class",
     .kind = ArgKind::kOptional,
     .metavar = "String",
     .help = "How values are shown; as --key-decoder-class.",
     .default_value = kStringDecoder},
    {.name = "verify-index-only", .help = "Compare indexes with their logs without printing their entries."},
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
  o.message_size_max = static_cast<int32_t>(parsed.number("max-message-size"));
  o.bytes_max = static_cast<int32_t>(parsed.number("max-bytes"));
  return o;
}

// A directory stands for the files in it that can be shown; the original takes none.
std::vector<std::string> files_of(storage::FileSystem& fs, const std::string& path) {
  const auto info = fs.stat(path);
  const auto names = info && info->directory ? fs.list(path) : Result<std::vector<std::string>>();
  if (!info || !info->directory || !names) return {path};
  std::vector<std::string> out;
  for (const std::string& name : *names) {
    const std::string_view suffix = std::string_view(name).substr(std::min(name.rfind('.'), name.size()));
    for (const std::string_view known : {storage::kLogSuffix, storage::kIndexSuffix, storage::kTimeIndexSuffix,
                                         storage::kTxnIndexSuffix, storage::kSnapshotSuffix}) {
      if (suffix == known) out.push_back(path + "/" + name);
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
  bool complained = false;
  const auto complain = [&](std::string_view text) {
    complained = true;
    out.flush();
    std::fwrite(text.data(), 1, text.size(), stderr);
  };
  DumpFindings findings;
  const std::string files = parsed.get("files");
  for (size_t from = 0; from <= files.size();) {
    const size_t comma = std::min(files.find(',', from), files.size());
    const std::string path = files.substr(from, comma - from);
    const std::vector<std::string> named = files_of(fs, path);
    if (named.empty()) {
      printer.finish();
      const int status = finish_output(out, 1);
      report(invocation, {"java.io.FileNotFoundException",
                          path + " has no files of a log",
                          {},
                          "--files takes a partition's directory, TOPIC-NUMBER in one of log.dirs, or files in it"});
      return status;
    }
    for (const std::string& file : named) {
      if (const auto done = dump_file(fs, file, options, print, complain, findings); !done) {
        const JavaException& e = done.error();
        printer.finish();
        const int status = finish_output(out, 1);
        // Java's words for a name without a dot.
        const bool other_file = e.exception == "java.lang.StringIndexOutOfBoundsException" && invocation.by_own_name();
        report(invocation, {e.exception, other_file ? file + " is no file of a log" : e.message, e.cause, e.hint});
        return status;
      }
      if (out.failed()) return finish_output(out, 0);
    }
    from = comma + 1;
  }
  printer.finish();
  const int status = finish_output(out, options.batches.json && (complained || findings.has_corruption()) ? 1 : 0);
  complain(findings.text());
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
        "Shows batches, records, index entries, aborted transactions and producers of the files of a partition's "
        "directory, of Apache's brokers or kz's, running or not. What an index and its log disagree on comes last, on "
        "standard error.\n\nWith --output the status is 1 when a file is damaged or cannot be shown. Keys and values "
        "are text there too: bytes "
        "that are no UTF-8 become U+FFFD. Tables are printed at the end of each file, one for each kind of thing in "
        "it; the other forms as they come.",
    .options = kDumpLogOptions,
    .grammar = Grammar::kJoptUncaught,
    .run = run_dump_log,
    .value_error = report_value_error,
    .examples =
        "kz dump-log --files /var/lib/kafka/orders-0/00000000000000000000.log --print-data-log\n"
        "kz dump-log --files /var/lib/kafka/orders-0 -o table\n"};

}  // namespace kz::cmd
