// The names that a host's certificate may have.

#ifndef QUORATE_CORE_SECURITY_FOUNDING_HOST_NAMES_H_
#define QUORATE_CORE_SECURITY_FOUNDING_HOST_NAMES_H_

#include <string>

#include "absl/status/status.h"

namespace quorate::founding {

// InvalidArgument unless `name` is an IPv4 address or a DNS name.
absl::Status CheckHostName(const std::string& name);

}  // namespace quorate::founding

#endif  // QUORATE_CORE_SECURITY_FOUNDING_HOST_NAMES_H_
