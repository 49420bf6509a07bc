// The keys in the store. records.proto and json/stored.h define the values.

#ifndef QUORATE_CORE_MARATHON_STATE_STORAGE_KEYS_H_
#define QUORATE_CORE_MARATHON_STATE_STORAGE_KEYS_H_

#include "absl/strings/string_view.h"
#include "core/coordination/store/store.h"

namespace quorate::marathon::keys {

inline constexpr absl::string_view kFramework = "framework";
// A restore from a backup writes this key, with an empty value. The first
// leader gives it another.
inline constexpr absl::string_view kRestored = store::kRestoredKey;
// The value is the load balancers' IPv4 address, or empty.
inline constexpr absl::string_view kFloatingAddress = "floating-address";
// While this key exists, no certificate is ordered. Its value is empty.
inline constexpr absl::string_view kOrdersPaused = "orders-paused";

// These are prefixes. The comments say what follows.
inline constexpr absl::string_view kGroup = "group:";        // Group id.
inline constexpr absl::string_view kSpec = "spec:";          // Id@version.
inline constexpr absl::string_view kWorkload = "workload:";  // App or pod id.
inline constexpr absl::string_view kInstance = "instance:";  // Instance id.
inline constexpr absl::string_view kChange = "change:";      // Version.
inline constexpr absl::string_view kPlan = "plan:";          // Deployment id.
inline constexpr absl::string_view kOutcome = "outcome:";    // Deployment id.
// App or pod id.
inline constexpr absl::string_view kRevisions = "revisions:";
// Instance id.
inline constexpr absl::string_view kReservation = "reservation:";
inline constexpr absl::string_view kVolumeCopy = "copy:";  // The copy's id.
// Instance id. The value is the host that has its volumes.
inline constexpr absl::string_view kUnrecorded = "unrecorded:";
// Deployment id. The value is the index of the running step, in decimal.
inline constexpr absl::string_view kStep = "step:";
// App id@digest. The value is an archive of uploaded files.
inline constexpr absl::string_view kFiles = "files:";

}  // namespace quorate::marathon::keys

#endif  // QUORATE_CORE_MARATHON_STATE_STORAGE_KEYS_H_
