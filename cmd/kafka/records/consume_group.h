// The part of `kz consume --group` that reads as a member of a consumer group.
#pragma once
#include <cstdint>

#include "cmd/kafka/common/left_out.h"
#include "cmd/kafka/records/record_printer.h"
#include "cmd/tool/tool.h"
#include "core/admin/browse/record_scan.h"

namespace kz::cmd {

// Joins the group that --group names and prints the selected records from its committed offsets on, or from the
// beginning. Ends after `limit` records, on a signal, or at the current end offsets unless `follow` is set. Commits
// only what has been written to the output.
Done consume_in_group(Tool& tool, const std::vector<std::string>& topics, const admin::ScanOptions& options,
                      int64_t limit, ContentDecoder& decoder, RecordPrinter& printer, LeftOut& left_out);

}  // namespace kz::cmd
