// The leader's decisions about settings, as pure functions.
//
// All hosts check a change, and then take it in turns. It becomes the cluster's
// values only after the last turn. At any other time the turns bring hosts to
// the cluster's values, which both undoes a change and updates a host that was
// off.
//
// Invariant: at most one host has the turn, and its order stays the same.

#ifndef QUORATE_CORE_HOSTS_SETTINGS_ROLLOUT_H_
#define QUORATE_CORE_HOSTS_SETTINGS_ROLLOUT_H_

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/hosts/setting_values.h"
#include "core/hosts/settings/settings.pb.h"
#include "io/clock.h"

namespace quorate::settings {

// What the present leader knows about a host.
struct HostState {
  bool is_master = false;
  bool leads = false;
  std::optional<io::Instant> heard;  // From its mesos-renew.
  // Since when its agent or its master has answered without a break.
  std::optional<io::Instant> up_since;
  Report report;  // Without its flags.
  std::string flags_hash;
  std::map<std::string, Flags::Flag> flags;  // By name.

  bool Runs(const std::string& program) const;
};

struct Survey {
  std::map<std::string, HostState> hosts;  // All of the cluster, by name.
  io::Instant now;
  io::Instant elected;
  io::Instant stored_at;  // The election, or the last write since.
  // A master host is leaving, which may take a member out of the logs.
  bool master_leaves = false;
  // A host that has been silent for longer counts as off, unless it is up.
  io::Duration wait_limit = std::chrono::seconds(20);

  bool Answers(const HostState& host) const {
    return host.heard && now - *host.heard <= wait_limit;
  }
};

// Null if the last change has ended.
const Change* RunningChange(const Stored& stored);

// Returns `stored` itself if the same change is running, and fails with
// FailedPrecondition if another is.
absl::StatusOr<Stored> BeginChange(Stored stored, const Change& change);

// Returns what to store next, if anything. `id` is random and not 0.
std::optional<Stored> NextStep(const Stored& stored, const Survey& survey,
                               uint64_t id);

// `stored` must be durable. The order has no verdict.
Order OrderFor(const Stored& stored, const std::string& name,
               const HostState& host);

}  // namespace quorate::settings

#endif  // QUORATE_CORE_HOSTS_SETTINGS_ROLLOUT_H_
