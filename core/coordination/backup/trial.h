// A trial is a separate cluster that was made from another's backup. It has the
// passwords of the original's repositories, and must only read them.

#ifndef QUORATE_CORE_COORDINATION_BACKUP_TRIAL_H_
#define QUORATE_CORE_COORDINATION_BACKUP_TRIAL_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/coordination/backup/trial.pb.h"

namespace quorate::backup {

// The key of a Trial, in the registry and in the frameworks' stores.
inline constexpr char kTrialKey[] = "trial";
// In the registry, a name follows this prefix. The value is the
// problems::Receiver of a webhook that gets no messages.
inline constexpr char kPausedWebhookPrefix[] = "webhook-paused/";

// One spelling for a location of restic. It has no login, and ends with '/'.
std::string CanonicalLocation(absl::string_view location);

// FailedPrecondition if `location` is at or below one of the original's. An
// empty `trial` permits everything.
absl::Status CheckWritable(const Trial& trial, absl::string_view location);

}  // namespace quorate::backup

#endif  // QUORATE_CORE_COORDINATION_BACKUP_TRIAL_H_
