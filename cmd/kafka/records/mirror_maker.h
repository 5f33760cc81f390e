// kz mirror-maker: copies topics of one cluster to another, record by record. Source of behaviour: MirrorMaker.scala
// @ 3.4.0, the classic one.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kMirrorMakerCommand;

}  // namespace kz::cmd
