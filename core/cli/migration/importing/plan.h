// Decides which requests bring an export into a cluster.
//
// A plan only creates. It never changes or deletes what the cluster has, so
// repeating an import cannot scale an app down, undo the move of a job or
// release a volume. Apps and pods get no instances, and jobs are disabled.

#ifndef QUORATE_CORE_CLI_MIGRATION_IMPORTING_PLAN_H_
#define QUORATE_CORE_CLI_MIGRATION_IMPORTING_PLAN_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/http/message.h"
#include "core/cli/migration/file/export_file.h"

namespace quorate::migration {

enum class Phase {
  // Before any agent moves: weights, groups, apps, pods, the records of
  // resident instances, and jobs.
  kDefinitions,
  // After the last agent has moved: quotas, whose guarantees would hold back a
  // small cluster, and maintenance windows.
  kFinal,
};

struct ImportStep {
  enum class Server { kMaster, kMarathon, kChronos };
  enum class Outcome {
    kCreated,
    kKept,     // The cluster has it already.
    kSkipped,  // It does not apply to the new cluster.
    kRefused,
  };

  std::string kind;  // "app", "quota", ...
  std::string name;
  // In a plan, this is the expected outcome.
  Outcome outcome = Outcome::kCreated;
  std::string detail = {};
  // A step that is kept or skipped has no request.
  Server server = Server::kMarathon;
  http::Request request = {};
};

// `cluster` is a complete export of the cluster to import into. The steps are
// in the order in which they must run. FailedPrecondition if `cluster` lacks a
// framework that `file` needs.
absl::StatusOr<std::vector<ImportStep>> PlanImport(const Export& file,
                                                   const Export& cluster,
                                                   Phase phase);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_IMPORTING_PLAN_H_
