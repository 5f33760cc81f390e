// The agent's Kerberos logins. A broker's user chooses its keytab and its krb5.conf, which can name any file and load
// plugins. The agent is root, so it never runs the Kerberos library. `kz deploy agent kerberos` does, as that user, and
// the agent only relays its tokens.
#pragma once
#include <string>

#include "cmd/deploy/system/account.h"

namespace kz::deploy {

// Sends all later Kerberos logins of this process to the helper. Call it before the process has other threads.
void delegate_logins_to_helper();

// Starts the helper, unless it runs with these arguments. It keeps its tickets until the agent exits.
// Call it on the agent's main thread, and never while an ActingAs exists.
Fallible<void> provide_kerberos_helper(const Account& account, const std::string& directory);

// Whether the helper has not responded to the latest step of a login.
bool is_waiting_for_kdc();

// The helper's main function. It serves the agent on its standard input and output.
int run_kerberos_helper();

}  // namespace kz::deploy
