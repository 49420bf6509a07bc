// Decides whether a requested change may be deployed. Every route that changes
// definitions asks here, in a dry run too; admission.cc has the list of checks.
//
//   absl::StatusOr<Admitted> admitted = Admit(applicant, context, edit);

#ifndef QUORATE_CORE_MARATHON_ADMISSION_ADMISSION_H_
#define QUORATE_CORE_MARATHON_ADMISSION_ADMISSION_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/marathon/admission/intent.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/requests/context.h"
#include "core/rights/caller.h"

namespace quorate::marathon {

// Who asks which Marathon, and how.
struct Applicant {
  Engine& engine;
  const SpecRules& rules;
  const rights::Caller& caller;
  const Intent& intent;
};

// What a change will cost its user, although it may be deployed.
struct Consequence {
  enum class Kind {
    kOutage,    // The app will be down for a time.
    kData,      // It will start without some data, or leave some behind.
    kExposure,  // Clients will reach it in a way that may be unwanted.
  };
  Kind kind;
  std::string id;
  std::string sentence;
  std::string code;
};

struct Admitted {
  Change change;
  // These may also concern definitions that `change` leaves as they are.
  SentencesById warnings;
  std::vector<Consequence> consequences = {};
  // The code of each of `warnings`, in the same order.
  std::map<std::string, std::vector<std::string>> warning_codes = {};
};

// Reads and validates the definitions of a request.
using RequestEdit = std::function<absl::StatusOr<Change>(const EditContext&)>;

// Evaluates `edit` and checks its change; it changes no state. The error has
// the status and the message of the first refusal, ProblemsOf names the others,
// and client::CodesOf has the causes of all. A caller who lacks a right learns
// nothing else about the cluster.
absl::StatusOr<Admitted> Admit(const Applicant& applicant, EditContext context,
                               const RequestEdit& edit);

struct MissingUpload {
  std::string app_id;
  std::string digest;
  std::string path;
};

// The files that a client must upload between its dry run and its deployment.
std::vector<MissingUpload> FindMissingUploads(Engine& engine,
                                              const Change& change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ADMISSION_ADMISSION_H_
