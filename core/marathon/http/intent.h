// What a request asks for besides its definitions.

#ifndef QUORATE_CORE_MARATHON_HTTP_INTENT_H_
#define QUORATE_CORE_MARATHON_HTTP_INTENT_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/definitions/catalog/change.h"

namespace quorate::marathon {

// What the files of a Compose project say that its definitions do not.
struct ProjectIntent {
  // The full names of what the project expects to exist.
  std::set<std::string> external_volumes;
  std::set<std::string> external_secrets;
  // The client fills these from directories that may have been uploads.
  std::set<std::string> imported_volumes;
  // The ids of the deployed services that are no longer in the files, whether
  // or not the change removes them.
  std::set<std::string> orphans;
  // The ids of the deployed services whose profiles are not selected.
  std::set<std::string> other_profiles;
  // The files come from a followed repository, so nobody reads a warning.
  bool is_commit = false;
};

struct Intent {
  // The definitions have run before, so their volumes should exist.
  bool is_rollback() const { return purpose.kind == Purpose::Kind::kRollback; }

  Purpose purpose;  // Admission puts it into the change.
  bool dry_run = false;
  bool verify = false;
  // Only a dry run may leave this open. It then passes if either value would,
  // unless it deploys a project.
  std::optional<bool> force = false;
  // The request is refused if a part of it would have no effect.
  bool strict = false;
  // An app may leave the volume that has its data.
  bool replace_volumes = false;
  // The request brings a deleted app back for the sake of its volumes.
  bool restores_volumes = false;
  // Set if the request deploys a project. That refuses some changes that the
  // routes of apps, pods and groups have to accept with a warning.
  std::optional<ProjectIntent> project;
  // In a dry run: the client will move Marathon off a port that it publishes.
  bool moves_marathon = false;
  // The request changes the project's records, even if nothing else differs.
  bool changes_version = false;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_INTENT_H_
