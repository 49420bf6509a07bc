// Decides whether a requested change may be deployed. Every route that changes
// definitions asks here, in a dry run too; admission.cc has the list of checks.
//
//   absl::StatusOr<Admitted> admitted = Admit(applicant, context, edit);

#ifndef QUORATE_CORE_MARATHON_API_ADMISSION_ADMISSION_H_
#define QUORATE_CORE_MARATHON_API_ADMISSION_ADMISSION_H_

#include "absl/status/statusor.h"
#include "core/definitions/requests/context.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/http/admitted.h"
#include "core/marathon/http/intent.h"
#include "core/security/rights/caller.h"

namespace quorate::marathon {

class FileStore;
class VolumeSurvey;

// Who asks which Marathon, and how.
struct Applicant {
  const Engine& engine;
  const FileStore& files;
  const VolumeSurvey& volume_survey;
  const SpecRules& rules;
  const rights::Caller& caller;
  const Intent& intent;
};

// Evaluates `edit` and checks its change; it changes no state. The error has
// the status and the message of the first refusal, ProblemsOf names the others,
// and client::CodesOf has the causes of all. A caller who lacks a right learns
// nothing else about the cluster.
absl::StatusOr<Admitted> Admit(const Applicant& applicant, EditContext context,
                               const RequestEdit& edit);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_API_ADMISSION_ADMISSION_H_
