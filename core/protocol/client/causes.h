// Why a request was refused, or why its work has failed. Commands report these
// codes, and so do the outcomes of deployments, transfers and operations.
//
//   return Because(kInUseCode, absl::FailedPreconditionError("..."));
//
// The codes "app=ID" and "host=NAME" name the object of the cause.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_CAUSES_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_CAUSES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace quorate::client {

// Other work is under way, or has got in the way.
inline constexpr char kLockedCode[] = "locked";  // By a deployment.
inline constexpr char kTransferRunsCode[] = "transfer-runs";
inline constexpr char kDrainingCode[] = "draining";
inline constexpr char kSupersededCode[] = "superseded";
inline constexpr char kCancelledCode[] = "cancelled";

// The request does not fit its object.
inline constexpr char kForbiddenCode[] = "forbidden";
inline constexpr char kNotFoundCode[] = "not-found";
inline constexpr char kExistsCode[] = "exists";
inline constexpr char kNoVersionCode[] = "no-version";
inline constexpr char kNoBackupCode[] = "no-backup";
inline constexpr char kInUseCode[] = "in-use";
inline constexpr char kLosesDataCode[] = "loses-data";
inline constexpr char kTooLateCode[] = "too-late";

// Something does not work.
inline constexpr char kUnavailableCode[] = "unavailable";  // A server.
inline constexpr char kSilentHostCode[] = "silent-host";
inline constexpr char kUnconfirmedCode[] = "unconfirmed";  // By a balancer.
inline constexpr char kNoRoomCode[] = "no-room";
inline constexpr char kNoImageCode[] = "no-image";
inline constexpr char kNotRunningCode[] = "not-running";
inline constexpr char kInstanceFailedCode[] = "instance-failed";
inline constexpr char kCopyFailedCode[] = "copy-failed";
inline constexpr char kUnfinishedCode[] = "unfinished";  // Its time is up.

// The command has sent a request twice, and the first may have had its effect.
inline constexpr char kRepeatedCode[] = "repeated";

using Causes = std::vector<std::string>;

// Adds to the codes that `error` would otherwise be sent with.
absl::Status Because(const Causes& causes, absl::Status error);
absl::Status Because(const char* code, absl::Status error);

// The codes of `error`, or else a general one. OK has none.
Causes CausesOf(const absl::Status& error);

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_CAUSES_H_
