// The causes of a refusal, for programs. Its message is for people.
//
//   return WithCodes(absl::NotFoundError("..."), {kUnknownJobCode});  //
//   Server. if (CodesOf(answer.status()).contains(kUnknownJobCode)) ... //
//   Client.

#ifndef QUORATE_CORE_CLIENT_CODES_H_
#define QUORATE_CORE_CLIENT_CODES_H_

#include <set>
#include <string>

#include "absl/status/status.h"
#include "core/http/message.h"

namespace quorate::client {

// The codes on which commands act. marathon/admission/admission.cc has others.
inline constexpr char kMarathonPortCode[] = "marathon-port";
inline constexpr char kSharedAliasCode[] = "forbidden-alias";
inline constexpr char kUdpPrivilegeCode[] = "forbidden-udp-port";
inline constexpr char kUnknownJobCode[] = "unknown-job";

// Adds to the codes of `error`. OK stays as it is.
absl::Status WithCodes(absl::Status error, std::set<std::string> codes);

// Empty for a refusal of 3.3 or earlier.
std::set<std::string> CodesOf(const absl::Status& error);

// They travel in a header, because strict clients reject unknown keys.
void SendCodes(const absl::Status& error, http::Response& response);

}  // namespace quorate::client

#endif  // QUORATE_CORE_CLIENT_CODES_H_
