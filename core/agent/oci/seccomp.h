// Converts a seccomp profile from Docker's format to that of the OCI runtime
// specification.

#ifndef QUORATE_CORE_AGENT_OCI_SECCOMP_H_
#define QUORATE_CORE_AGENT_OCI_SECCOMP_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/container_runtime.h"

namespace quorate::agent {

// Keeps the rules whose conditions hold for `architecture` ("amd64") and for a
// container with the bounding set `capabilities`. Returns JSON.
//
// `restrict_as_docker` is for Podman's profile. It also denies the calls which
// that allows and Docker's default does not, such as unshare and keyctl, and
// sockets of the families AF_ALG and AF_VSOCK.
absl::StatusOr<std::string> ConvertSeccompProfile(
    absl::string_view profile, absl::string_view architecture,
    uint64_t capabilities, bool restrict_as_docker = false);
// Converts the profile for the architecture of `host`. With
// `restrict_as_docker`, the result has no rules for x32 if the kernel lacks
// that ABI, so such a call kills its thread instead of failing. Compiling them
// takes a fifth of runc's time. `deny_socketcall` denies the call through which
// 32-bit x86 programs open sockets of any family.
absl::StatusOr<std::string> ConvertSeccompProfileFor(
    absl::string_view profile, const io::RuntimeHost& host,
    uint64_t capabilities, bool restrict_as_docker,
    bool deny_socketcall = false);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_SECCOMP_H_
