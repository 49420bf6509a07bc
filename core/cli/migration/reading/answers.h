// Adds the answers of Mesos 1.4 to 1.11, Marathon and Chronos to an export.
// After an error the export may hold a part of the answer.

#ifndef QUORATE_CORE_CLI_MIGRATION_READING_ANSWERS_H_
#define QUORATE_CORE_CLI_MIGRATION_READING_ANSWERS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/cli/migration/file/export_file.h"

namespace quorate::migration::answers {

// From the leading master.
absl::Status AddState(absl::string_view body, Export& out);
absl::Status AddAgents(absl::string_view body, Export& out);
absl::Status AddRoles(absl::string_view body, Export& out);
absl::Status AddWeights(absl::string_view body, Export& out);
absl::Status AddQuotas(absl::string_view body, Export& out);
absl::Status AddSchedule(absl::string_view body, Export& out);
absl::Status AddDownMachines(absl::string_view body, Export& out);

// From Marathon.
absl::Status AddInfo(absl::string_view body, Export& out);
absl::Status AddPlugins(absl::string_view body, Export& out);
absl::Status AddGroups(absl::string_view body, Export& out);
absl::Status AddInstances(absl::string_view body, Export& out);
absl::Status AddPodInstances(absl::string_view body, Export& out);
absl::Status AddDeployments(absl::string_view body, Export& out);
// The original lists a resident instance that does not run among the tasks, and
// Quorate only in /v2/quorate/reservations.
absl::Status AddIdleResidents(absl::string_view body, Export& out);

// From Chronos.
absl::Status AddJobs(absl::string_view body, Export& out);

}  // namespace quorate::migration::answers

#endif  // QUORATE_CORE_CLI_MIGRATION_READING_ANSWERS_H_
