// The ZooKeeper version reported to clients and monitoring: "3.9.4-kz0.5.0, built on 2022-02-25 08:49 UTC".
#pragma once

namespace kz::server {

inline constexpr const char* kZooKeeperRelease = "3.9.4-kz" KZ_VERSION;
extern const char* const kBuiltOn;  // the build date

}  // namespace kz::server
