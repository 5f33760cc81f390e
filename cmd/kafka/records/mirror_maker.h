// kz mirror-maker: copies topics from one cluster to another by consuming and producing each record.
// Source: MirrorMaker.scala @ 3.4.0 (MirrorMaker 1).
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kMirrorMakerCommand;

}  // namespace kz::cmd
