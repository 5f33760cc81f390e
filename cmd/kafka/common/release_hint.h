// Why brokers refuse what others take: their release lacks a request, or the user a right.
#pragma once
#include <string>
#include <string_view>

#include "core/admin/admin_calls.h"

namespace kz::cmd {

// Which release brought the request; "" when that is not why a call failed.
std::string release_hint(const client::AdminError& error);
// How the right is given; "" likewise.
std::string rights_hint(const client::AdminError& error);
// Of what does not exist: how to see what does.
std::string unknown_hint(const client::AdminError& error);
inline constexpr const char* kShowTopics = "`kz topics --list` shows the topics that there are";
inline constexpr const char* kShowGroups = "`kz consumer-groups --list` shows the groups that there are";
// For clients that know what they need, as options of `kz acls`: "--producer --topic t". exception: the full class
// name.
std::string rights_hint(std::string_view exception, const std::string& needed);

}  // namespace kz::cmd
