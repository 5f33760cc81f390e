// SIGINT, SIGTERM and SIGHUP for tools that end by themselves: they look whether one came, and their status tells.
#pragma once

namespace kz::cmd {

// Whether a terminal that closes ends this process, as it does a JVM: not under nohup.
bool hangup_ends();
void catch_end_signals();
int end_signal();               // its number; 0: none came
int status_at_end(int status);  // 128 and the signal's number after one

}  // namespace kz::cmd
