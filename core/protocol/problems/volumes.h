// Judges Marathon's lists of volumes and backups.

#ifndef QUORATE_CORE_PROTOCOL_PROBLEMS_VOLUMES_H_
#define QUORATE_CORE_PROTOCOL_PROBLEMS_VOLUMES_H_

#include <optional>
#include <string>
#include <vector>

#include "core/protocol/problems/problem.h"

namespace quorate::answers {
class Backups;
class Volume;
}  // namespace quorate::answers

namespace quorate::problems {

std::optional<Problem> ProblemOfVolume(const answers::Volume& volume);
// What to do if the volume's host does not return. It begins with a verb.
std::string WayBack(const answers::Volume& volume);
// False for a former copy on a silent host, about which nothing can be done.
bool NeedsAttention(const answers::Volume& volume);

std::vector<Problem> ProblemsOfBackups(const answers::Backups& backups);

// The Problem::reporter that knows whether the volume fills its disk.
std::string DiskReporter(const answers::Volume& volume);

}  // namespace quorate::problems

#endif  // QUORATE_CORE_PROTOCOL_PROBLEMS_VOLUMES_H_
