// Compiles the seccomp section of an OCI configuration as runc does.

#ifndef QUORATE_PROD_CONTAINERS_RUNC_SECCOMP_FILTER_H_
#define QUORATE_PROD_CONTAINERS_RUNC_SECCOMP_FILTER_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/base/json/value.h"

namespace quorate::prod {

// Returns the filter's BPF instructions. Unimplemented for a profile that
// kills, traps, notifies or sets flags, or that runtimes interpret differently.
// The default profile takes some tens of milliseconds.
absl::StatusOr<std::string> CompileSeccompFilter(const json::Value& profile);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_RUNC_SECCOMP_FILTER_H_
