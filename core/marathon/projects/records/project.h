// A Compose project is the services of one group. The catalog has their
// definitions, and a Project has what they were before.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_RECORDS_PROJECT_H_
#define QUORATE_CORE_MARATHON_PROJECTS_RECORDS_PROJECT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/definitions/catalog/catalog.h"
#include "core/definitions/catalog/edits.h"
#include "core/marathon/state/revisions.h"

namespace quorate::marathon {

using InstanceCounts = std::map<std::string, int>;       // By the service's id.
using RevisionList = std::map<std::string, RevisionId>;  // Likewise.

// What the services of a version were made from.
struct VersionFiles {
  static constexpr size_t kMaxBytes = 1 << 20;

  size_t Bytes() const;

  // The paths and texts of the Compose files, before variables were replaced.
  std::vector<std::pair<std::string, std::string>> files;
  std::string commit;
  // Some service was deployed from other files, or was changed by itself.
  bool differs = false;
  std::string subject = {};  // That of the commit, if its follower has sent it.
};

// A translation of Compose files is named after the first release that had it.
inline constexpr char kLatestTranslation[] = "3.3";

// How the definition of one service was made.
struct ServiceOrigin {
  // The one that has made its containers. Empty unless that was `mesos deploy`.
  std::string translation;
  std::optional<bool> built;          // No value if its client has not said.
  std::vector<std::string> features;  // See FeaturesOf.
  // "FINGERPRINT@DIGEST" of the last build that the command has reported.
  std::string sources = {};
  bool operator==(const ServiceOrigin&) const = default;
};
using ServiceOrigins = std::map<std::string, ServiceOrigin>;  // By id.

struct ProjectVersion {
  // The nearest version before this one that has worked, and has other
  // revisions even without the undone ones. It may be 0, or no longer kept.
  int64_t previous = 0;
  io::WallTime time;
  // Not all of its revisions were seen to work while it was current.
  bool interrupted = false;
  RevisionList revisions = {};
  Catalog::Specs services;  // The definitions of those.
  size_t bytes = 0;         // Not stored.
  bool is_saved = false;
  std::string user = {};  // Who asked for it. Empty if that is unknown.
  VersionFiles source = {};
  ServiceOrigins origins = {};  // One for each of `services`.
  std::string message = {};     // The note that `user` has given.
};

struct Project {
  // Null unless that version is kept.
  const ProjectVersion* Find(int64_t number) const;
  // The current version or, if that was interrupted, the one before it.
  int64_t Verified() const;
  // What is recorded for a definition with the containers of `spec`. A service
  // that was changed by itself has the origin from before that change.
  ServiceOrigin OriginOf(const RunSpec& spec) const;
  ServiceOrigins OriginsOf(const Catalog::Specs& services) const;

  std::map<int64_t, ProjectVersion> versions;  // Numbered from 1.
  int64_t current = 0;         // 0 until the first deployment has ended.
  VersionToRestore restoring;  // While the deployment of a rollback runs.
  // While deployments run: who last changed a definition and with which
  // message, and the services that the latest files have asked for.
  std::string requester;
  std::string message;
  std::optional<ProjectVersion> proposed;
  InstanceCounts stopped;  // What ran when the project was stopped.
};

// The id of the project of `spec`, which may be null. Empty if it has none.
std::string ProjectOf(const RunSpecPtr& spec);

Catalog::Specs ServicesOf(const Catalog& catalog, const std::string& project);
std::set<std::string> ServiceIdsOf(const Catalog& catalog,
                                   const std::string& project);

// The ids that are in only one of the two, or whose definitions or numbers of
// instances differ.
std::vector<std::string> DifferingServices(const Catalog::Specs& a,
                                           const Catalog::Specs& b);

// The extension keys and settings behind `spec`, which the API lists as
// `features`. Replicas share a volume without a key, so `instances` is the
// number in the file.
std::vector<std::string> FeaturesOf(const RunSpec& spec, int instances);

bool HasNoInstances(const Catalog::Specs& services);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_RECORDS_PROJECT_H_
