// Judges Marathon's lists of volumes and backups.

#ifndef QUORATE_CORE_PROTOCOL_PROBLEMS_VOLUMES_H_
#define QUORATE_CORE_PROTOCOL_PROBLEMS_VOLUMES_H_

#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/transfers.h"
#include "core/protocol/client/volumes.h"
#include "core/protocol/problems/problem.h"

namespace quorate::problems {

std::optional<Problem> ProblemOfVolume(const client::VolumeRecord& volume);
// What to do if the volume's host does not return. It begins with a verb.
std::string WayBack(const client::VolumeRecord& volume);
// False for a former copy on a silent host, about which nothing can be done.
bool NeedsAttention(const client::VolumeRecord& volume);

std::vector<Problem> ProblemsOfBackups(const client::VolumeBackups& backups);

// The Problem::reporter that knows whether the volume fills its disk.
std::string DiskReporter(const client::VolumeRecord& volume);

}  // namespace quorate::problems

#endif  // QUORATE_CORE_PROTOCOL_PROBLEMS_VOLUMES_H_
