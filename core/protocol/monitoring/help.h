// The help texts of the metrics that several programs have.

#ifndef QUORATE_CORE_PROTOCOL_MONITORING_HELP_H_
#define QUORATE_CORE_PROTOCOL_MONITORING_HELP_H_

#include <span>

#include "absl/strings/string_view.h"

namespace quorate::monitoring {

struct MetricHelp {
  absl::string_view name;
  absl::string_view help;
};

// Every program that has a replica of the log.
inline constexpr MetricHelp kReplicaHelp[] = {
    {"log/appends", "Entries that this replica has appended as leader."},
    {"log/base", "The first position that has not been truncated."},
    {"log/batches", "Batches of entries that this replica has proposed."},
    {"log/checkpoints", "Checkpoints of the journal into LevelDB."},
    {"log/damaged", "Damaged entries that await repair."},
    {"log/damaged_found", "Damaged entries found since the start."},
    {"log/disk_full", "1 while the log's disk is full."},
    {"log/elections", "Elections that this replica has started."},
    {"log/ensemble_size", "Members of the log."},
    {"log/epoch", "The epoch of the latest known leader."},
    {"log/fetched", "Entries fetched from other replicas."},
    {"log/foreign_messages", "Messages from replicas that are not members."},
    {"log/leading", "1 while this replica leads the log."},
    {"log/learned_upto", "The position up to which entries are applied."},
    {"log/members_changing",
     "1 while this leader plans or makes a change of the members."},
    {"log/members_silent", "Other members that have sent no message recently."},
    {"log/missing_changes", "1 while the log lacks changes after a revert."},
    {"log/quarantined", "1 while this replica may not vote after data loss."},
    {"log/quorum_mismatch", "1 if --quorum does not match the membership."},
    {"log/recovered",
     "1 while this replica votes, unless the log is about to shrink."},
    {"log/repaired", "Damaged entries repaired from other replicas."},
    {"log/voting", "1 while this replica votes."},
    {"log/writes", "Synchronous writes to the journal."},
};

// Marathon and Chronos.
inline constexpr MetricHelp kFrameworkHostHelp[] = {
    {"shell/elected", "1 on the leader, otherwise 0."},
    {"shell/proxied", "Requests passed on to the leader."},
    {"shell/proxy_failures", "Requests that could not be passed on."},
    {"shell/terms", "Terms in which this instance has led."},
    {"store/bytes_written", "Bytes of the records written."},
    {"store/commits", "Transactions committed."},
    {"store/confirmations", "Checks of the leadership before a read."},
    {"store/journal_bytes", "Size of the journal; 0 on a standby."},
    {"store/keys", "Records in the store; 0 on a standby."},
    {"store/pending_bytes", "Changes that wait to be written."},
    {"store/records_written", "Records written."},
    {"store/snapshots", "Snapshots of the store."},
    {"store/state_bytes", "Size of the stored state; 0 on a standby."},
    {"tls/certificate_expiry_time_secs",
     "The Unix time at which the first certificate in use expires."},
};

// Looks in `own` and then in the tables above. A dot in `name` matches a slash.
// Empty if no table has the name.
absl::string_view FindHelp(absl::string_view name,
                           std::span<const MetricHelp> own);

}  // namespace quorate::monitoring

#endif  // QUORATE_CORE_PROTOCOL_MONITORING_HELP_H_
