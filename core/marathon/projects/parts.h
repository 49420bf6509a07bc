// What makes a Compose project of a group of apps: its versions, its source,
// its jobs, and the lookups that precede a deployment.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_PARTS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_PARTS_H_

#include <string>

#include "core/marathon/engine/extension.h"
#include "core/marathon/projects/commits.h"
#include "core/marathon/projects/image_lookups.h"
#include "core/marathon/projects/kept_images.h"
#include "core/marathon/projects/one_off_leases.h"
#include "core/marathon/projects/path_lookups.h"
#include "core/marathon/projects/project_jobs.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/sources.h"
#include "io/random.h"

namespace quorate::marathon {

struct VolumeParts;

struct ProjectParts {
  // The references outlive this object. `random` is as for Sources.
  ProjectParts(const EngineParts& engine, VolumeParts& volumes,
               StoredOperations& operations, io::Random& random);

  // Call this when a user deploys the project, even without a change. That user
  // may just have freed a port, or repaired Chronos.
  void RenewDeadlines(const std::string& project);

  Projects history;
  OneOffLeases leases;
  Sources sources;
  KeptImages kept_images;
  ImageLookups image_lookups;
  PathLookups path_lookups;
  ProjectJobs jobs;
  Commits commits;

 private:
  const State& state_;
  ServiceWatch& services_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_PARTS_H_
