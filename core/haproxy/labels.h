// The HAPROXY_* labels of marathon-lb.
//
// Anyone who can create an app chooses its labels, so no label is copied into
// the configuration. Each is parsed into a number, a choice from a list, or a
// string from a small alphabet that has no meaning to HAProxy's parser.

#ifndef QUORATE_CORE_HAPROXY_LABELS_H_
#define QUORATE_CORE_HAPROXY_LABELS_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "core/haproxy/exposure.h"
#include "core/haproxy/services.h"
#include "core/haproxy/settings.h"
#include "io/network.h"

namespace quorate::haproxy {

// No value if the port is in another group, is disabled, or is not TCP.
// InvalidArgument if a label of the port or of the whole app is malformed or
// unsupported: such a label may be meant to restrict access, so the port must
// not be exposed without it.
absl::StatusOr<std::optional<Exposure>> ExposureOf(const Service& service,
                                                   size_t port_index,
                                                   const Settings& settings);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_LABELS_H_
