// Marathon's resident instances, as the reservations of an agent show them.

#ifndef QUORATE_CORE_CLI_MIGRATION_RESIDENTS_H_
#define QUORATE_CORE_CLI_MIGRATION_RESIDENTS_H_

#include <string>
#include <vector>

#include "core/base/http/message.h"
#include "core/resources/resources.h"

namespace quorate::migration {

struct Resident {
  std::string id;  // "shop_db.instance-<uuid>", whichever form the label has.
  std::string app_id;
  std::string framework_id;
  Resources resources;
};

// Sorted by id. Resources without both of Marathon's labels, or with a label
// that names no instance, belong to no resident.
std::vector<Resident> ResidentsOf(const Resources& resources);

// `resources`, in which the residents of the framework `from` have the labels
// that Quorate's Marathon would give them as the framework `to`.
Resources Relabeled(const Resources& resources, const std::string& from,
                    const std::string& to);

struct AdoptionOptions {
  std::string host;
  std::string agent_id;  // Empty until the agent is in the new cluster.
  bool spare = false;    // No task used it in the old cluster.
  bool dry_run = false;
};

// The requests to Quorate's Marathon that add the record of an instance, and
// that say that its agent is outside the cluster. Both can be repeated.
http::Request AdoptionRequest(const Resident& resident,
                              const AdoptionOptions& options);
http::Request DetachRequest(const Resident& resident, bool dry_run);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_RESIDENTS_H_
