// `kz produce`: writes lines, files or JSON records to a topic.
#pragma once
#include <functional>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/tool/tool.h"
#include "core/admin/browse/record.h"

namespace kz::cmd {

extern const Command kProduceCommand;

// Produces the records that `source` passes to its argument to an existing topic, as `kz produce` does. Returns their
// number when all are acknowledged. An error says how many were stored. `compression` is the default of
// compression.type.
using SendRecord = std::function<Done(admin::NewRecord)>;
std::expected<size_t, ToolError> produce_records(Tool& tool, const std::string& topic, const std::string& compression,
                                                 const std::function<Done(const SendRecord&)>& source);

}  // namespace kz::cmd
