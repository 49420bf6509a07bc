// Creates definitions in memory, with the code that Marathon and Chronos run
// for a request, to find out whether they would be accepted.

#ifndef QUORATE_CORE_CLI_MIGRATION_REHEARSAL_H_
#define QUORATE_CORE_CLI_MIGRATION_REHEARSAL_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/json/value.h"
#include "core/chronos/job/job.pb.h"
#include "core/definitions/catalog/catalog.h"
#include "core/definitions/requests/context.h"

namespace quorate::migration {

class Rehearsal {
 public:
  // `now` is in seconds since 1970.
  Rehearsal(marathon::SpecRules rules, double now);

  // Each takes the body of a POST. An error names the fields at fault.
  absl::Status AddGroup(const json::Value& group);
  absl::Status AddApp(const json::Value& app);
  absl::Status AddPod(const json::Value& pod);
  absl::StatusOr<chronos::JobDefinition> AddJob(const json::Value& job);

  // Holds the groups, apps and pods that were accepted.
  const marathon::Catalog& catalog() const { return catalog_; }

 private:
  marathon::EditContext Context() const;
  absl::Status Apply(const absl::StatusOr<marathon::Change>& change);

  const marathon::SpecRules rules_;
  const int64_t now_ms_;
  marathon::Catalog catalog_;
  std::set<std::string> jobs_;
};

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_REHEARSAL_H_
