// The causes of a refusal, for programs. Its message is for people.
//
//   server: return WithCodes(absl::NotFoundError("..."), {kUnknownJobCode});
//   client: if (CodesOf(answer.status()).contains(kUnknownJobCode)) ...

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_CODES_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_CODES_H_

#include <set>
#include <string>

#include "absl/status/status.h"
#include "core/base/http/message.h"

namespace quorate::client {

// The codes on which commands act. marathon/api/admission has others.
inline constexpr char kMarathonPortCode[] = "marathon-port";
inline constexpr char kSharedAliasCode[] = "forbidden-alias";
inline constexpr char kUdpPrivilegeCode[] = "forbidden-udp-port";
inline constexpr char kUnknownJobCode[] = "unknown-job";
// Comes with kUnknownJobCode while a task of the deleted job has not ended.
inline constexpr char kRunsStoppingCode[] = "runs-stopping";
inline constexpr char kOldServerCode[] = "old-server";
inline constexpr char kTlsRequiredCode[] = "tls-required";
inline constexpr char kTokensUnavailableCode[] = "tokens-unavailable";
inline constexpr char kUnresolvedMasterCode[] = "unresolved-master";

// Adds to the codes of `error`. OK stays as it is.
absl::Status WithCodes(absl::Status error, std::set<std::string> codes);

// Empty for a refusal of the original Mesos, Marathon or Chronos.
std::set<std::string> CodesOf(const absl::Status& error);

// They travel in a header, because strict clients reject unknown keys. An error
// without any gets a general one, such as "not-found".
void SendCodes(const absl::Status& error, http::Response& response);

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_CODES_H_
