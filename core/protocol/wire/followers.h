// A follower is the task that deploys a project from its source: a Git
// repository, or a file that Marathon stores.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_FOLLOWERS_H_
#define QUORATE_CORE_PROTOCOL_WIRE_FOLLOWERS_H_

#include <chrono>
#include <cstddef>

namespace quorate::wire {

// Follows the project's id in that of the follower's app.
inline constexpr char kFollowerSuffix[] = "/source.follower";
inline constexpr char kSourcesPath[] = "/v2/quorate/sources";
// A follower reports this much of the end of its output.
inline constexpr size_t kSourceLogBytes = 16 << 10;

// A follower logs in as this, followed by the name of its project's team, or by
// "*" if there is none. Such a principal has only tokens.
inline constexpr char kFollowerPrefix[] = "follower/";

// The master adds these variables when it launches a follower.
inline constexpr char kFollowerMasters[] = "QUORATE_MASTERS";      // URLs.
inline constexpr char kFollowerAuthority[] = "QUORATE_AUTHORITY";  // In PEM.
inline constexpr char kFollowerPrincipal[] = "QUORATE_PRINCIPAL";
inline constexpr char kFollowerToken[] = "QUORATE_TOKEN";
// A follower ends a day before its token, and its successor gets a new one.
inline constexpr auto kFollowerTokenLifetime = std::chrono::days(8);
// Marathon adds this one, with the value of the source's secret.
inline constexpr char kFollowerCredentials[] = "QUORATE_GIT_CREDENTIALS";

// The master passes "PROJECT/SECRET" of each POST below kHooksPath on to
// Marathon, on this channel.
inline constexpr char kHooksPath[] = "/hooks/";
inline constexpr char kHookCalls[] = "quorate/hooks";

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_FOLLOWERS_H_
