// The permissions that operations on resources need, whether a framework or an
// operator asks for them.

#ifndef QUORATE_CORE_MASTER_AUTH_RESOURCE_NEEDS_H_
#define QUORATE_CORE_MASTER_AUTH_RESOURCE_NEEDS_H_

#include <optional>
#include <string>

#include "core/protocol/api/mesos.pb.h"
#include "core/security/auth/http_guard.h"

namespace quorate::master {

struct Agent;

// Returns the `principal` field of a message, or nothing if it is empty.
template <typename Message>
std::optional<std::string> PrincipalOf(const Message& message) {
  if (message.principal().empty()) return std::nullopt;
  return message.principal();
}

// For RESERVE, UNRESERVE, CREATE, DESTROY, GROW_VOLUME and SHRINK_VOLUME; other
// operations need nothing. `agent` is null if it is unknown.
auth::Intent IntentOf(const mesos::v1::Offer::Operation& operation,
                      const Agent* agent);

// The role that the resource is reserved for, or "*".
std::string RoleOf(const mesos::v1::Resource& resource);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AUTH_RESOURCE_NEEDS_H_
