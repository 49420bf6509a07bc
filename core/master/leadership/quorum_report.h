// The report behind /quorum: whether the masters can serve, which one leads,
// the state of each, and a remedy for each problem. It is a pure function of
// what one master knows.
//
//   QuorumReport report = MakeQuorumReport(log.status(), leadership_state, me);
//   if (report.health == QuorumReport::Health::kUnavailable) ...

#ifndef QUORATE_CORE_MASTER_LEADERSHIP_QUORUM_REPORT_H_
#define QUORATE_CORE_MASTER_LEADERSHIP_QUORUM_REPORT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/log/log_node.h"
#include "core/master/leadership/leadership_state.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/clock.h"
#include "io/transport/transport.h"

namespace quorate::master {

struct QuorumReport {
  enum class Health {
    kHealthy,
    kDegraded,  // The cluster serves, but something needs attention.
    kUnavailable,
  };
  enum class Severity {
    kNote,      // Nothing is impaired.
    kWarning,   // Fewer failures are tolerated than should be.
    kCritical,  // The cluster does not serve, as far as this master knows.
  };

  // A replica of the log, that is a master.
  struct Member {
    std::string id;       // 16 bytes, or empty if unknown.
    std::string address;  // Empty if unknown.
    bool self = false;
    bool leads = false;
    bool votes = false;  // True for a voting member of the log.
    // "ok", "missing", "behind", "not voting", "disk full", "damaged",
    // "quarantined", "cloned", "foreign", "misconfigured", "learner",
    // "forming", "opening", "unknown"
    std::string state;
    std::optional<io::Duration> silent;
    uint64_t learned_upto = 0;
    int declared_quorum = 0;  // 0 if unknown.
  };

  struct Problem {
    Severity severity = Severity::kWarning;
    std::string kind;  // A Member's state, or another kind such as "no leader".
    // The display name of the affected master. May be empty.
    std::string master;
    std::string what;
    std::string remedy;
    log::LogStatus::Need need = {};  // That of `remedy`.
  };

  Health health = Health::kUnavailable;
  // True if the report covers every master. Only the leader is in contact with
  // all of them; the others report what they know.
  bool complete = false;
  LeadershipState::Phase phase = LeadershipState::Phase::kFollowing;
  uint64_t epoch = 0;  // The leader's epoch, or 0 if unknown.
  std::optional<mesos::v1::MasterInfo> leader;
  mesos::v1::MasterInfo me;
  std::string cluster_id;  // 16 bytes, or empty
  uint32_t generation = 0;
  size_t voters = 0;  // The number of voting members of the log.
  size_t quorum = 0;  // A majority of `voters`.
  // How many more masters may fail now. Set only in a complete report.
  std::optional<size_t> tolerates;
  std::vector<Member> members;
  std::vector<Problem> problems;  // The most severe comes first.
  const char* url_prefix = "http://";
  std::string token_expires = {};  // Empty unless the caller's token ends soon.
};

QuorumReport MakeQuorumReport(const log::LogStatus& log,
                              const LeadershipState& leadership_state,
                              const mesos::v1::MasterInfo& me);

// Adds the problem that agents refuse this master, because they have accepted
// the newer generation `accepted`.
void AddStaleGeneration(uint32_t accepted, QuorumReport& report);

// Replaces the remedies that need flags or mesos-log, for the hosts of
// `mesos init`.
void AdviseJoinedHosts(QuorumReport& report);

// Adds a note if this master's certificate expires soon, and a warning if it
// has.
void AddCertificateExpiry(const std::optional<io::CertificateExpiry>& expiry,
                          io::WallTime now, QuorumReport& report);

// Returns the body of a response to /quorum.
std::string QuorumJson(const QuorumReport& report);

// Degrades the report if this master lacks the key of any stored secrets.
void AddUnreadableSecrets(size_t count, QuorumReport& report);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_LEADERSHIP_QUORUM_REPORT_H_
