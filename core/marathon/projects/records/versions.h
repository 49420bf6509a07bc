// The transitions of a project's versions, as pure functions of the project and
// of the revisions of its services. The rules are those of "History" in
// docs/using/deployments.md.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_RECORDS_VERSIONS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_RECORDS_VERSIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/marathon/projects/records/project.h"

namespace quorate::marathon {

struct RestoredService {
  RevisionId revision;
  int instances = 0;
};

// Where `mesos rollback` leads a project whose services are `ids`.
std::optional<VersionToRestore> PreviousVersion(
    const Project& project, const RevisionTrees& trees,
    const std::set<std::string>& ids);

// By id, the services after a rollback to the kept version `target`.
std::map<std::string, RestoredService> ServicesAfterRollback(
    const Project& project, const RevisionTrees& trees,
    const VersionToRestore& target);

// Call this whenever no deployment of the project runs. It makes the version
// with the present revisions of `ids` the current one. Returns true if it had
// to add that version, whose contents the caller fills in.
bool SettleVersion(Project& project, RevisionTrees& trees,
                   const std::set<std::string>& ids);

// The current version and the one before it always stay. Older ones go when
// there are more than ten, when all exceed `max_bytes`, and when they can no
// longer be restored. Returns the dropped ones, by number.
std::map<int64_t, ProjectVersion> DropOldVersions(
    Project& project, size_t max_bytes,
    const std::function<bool(const ProjectVersion&)>& can_be_restored);
bool IsDispensable(const Project& project, int64_t number);

// The revisions that the project's versions have of the service `id`.
std::set<RevisionId> ListedRevisions(const Project& project,
                                     const std::string& id);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_RECORDS_VERSIONS_H_
