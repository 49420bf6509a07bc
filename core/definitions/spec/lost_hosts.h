// Decides when an instance on a silent host is replaced. The host may only be
// cut off, so the instance may still run beside its replacement.
//
// A volume ties its writer to one host, whose agent admits no second writer.
// Nothing ties the writer of a shared path, so its successor waits until it is
// known to have ended. A lock on that storage could not replace the wait: it
// lapses while its holder is suspended, whose next write then still succeeds.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_LOST_HOSTS_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_LOST_HOSTS_H_

#include <string>

#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

// What may start while the host is suspected, and not yet unreachable.
enum class EarlyReplacement {
  kNone,
  kWithinCapacity,  // As many replacements as maximumOverCapacity has room for.
  kAll,
};

// kNone for a definition with data, whatever its LostHostPolicy says.
EarlyReplacement EarlyReplacementOf(const RunSpec& spec);

// True for a Compose service with one replica and no route, whose upgrades stop
// first. It may be a scheduler, and no client waits for it, so it gets no early
// replacement. `spec` has the present number of replicas.
bool IsLoneWorker(const RunSpec& spec);

// True if a replacement starts as soon as the host is unreachable.
bool IsReplacedWhenUnreachable(const RunSpec& spec);

// A path on storage that all hosts share, to which the instances write without
// allowing a second writer. Empty if there is none.
std::string ExclusivePathOf(const RunSpec& spec);

// True if both have such a path, and one of those contains the other.
bool WriteToSamePath(const RunSpec& one, const RunSpec& other);

// True if `spec` has such a path, and at most one instance. Several replicas
// are several writers by the user's choice.
bool IsSoleWriter(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_LOST_HOSTS_H_
