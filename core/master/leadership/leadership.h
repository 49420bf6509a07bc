// Decides whether this master leads. Two conditions must hold: the masters have
// elected it, through ZooKeeper or among themselves, and the replicated log has
// chosen its epoch. The first makes the masters agree quickly. The second makes
// it safe, because a quorum rejects the writes of a former leader.
//
// With ZooKeeper there is a third condition: the cluster that is recorded there
// must be this one (election::ClusterRecord). Otherwise the master reports the
// mismatch and exits. A master that is elected without ZooKeeper keeps running,
// but is not announced there until the record matches.
//
// With ZooKeeper, a master campaigns only if it has a vote in the log and
// reaches a majority of its members. Any other could not lead, and would block
// all others while it is first in line.
//
// A master that loses leadership exits at once, or becomes a standby whose
// registry stays warm (MasterOptions::on_lost_leadership).

#ifndef QUORATE_CORE_MASTER_LEADERSHIP_LEADERSHIP_H_
#define QUORATE_CORE_MASTER_LEADERSHIP_LEADERSHIP_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/coordination/election/cluster_record.h"
#include "core/coordination/election/election.h"
#include "core/coordination/election/group.h"
#include "core/coordination/election/master_names.h"
#include "core/coordination/registry/registrar.h"
#include "core/master/leadership/leadership_state.h"
#include "core/master/state/context.h"

namespace quorate::master {

class OnlyMemberRecord;

class Leadership final : public RegistryWriter,
                         public election::Contender::Listener,
                         public election::Announcement::Listener,
                         public election::Group::Listener {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // This master may now act as the leader.
    virtual void OnLeading(uint64_t epoch) = 0;
    // This master has lost leadership. The listener must call Contend in a
    // later turn of the event loop.
    virtual void OnStandby() = 0;
    // leadership_state().leader has changed.
    virtual void OnLeaderKnown() = 0;
    // state() may have changed. The listener must not write during this call.
    virtual void OnRegistryChanged() {}
  };

  // All arguments outlive this object.
  Leadership(io::Environment& environment, const MasterOptions& options,
             Listener* listener);
  ~Leadership() override;

  // Opens the log.
  void Start();
  // Begins to campaign, with `me` as this master's identity.
  void Contend(const mesos::v1::MasterInfo& me);
  // Ends the term, if there is one, and becomes a standby even if the master
  // would exit on a loss of leadership. The master at `successor` leads next,
  // unless ZooKeeper elects: then the next in line does.
  void HandOver(const std::string& successor, absl::string_view reason);

  const LeadershipState& leadership_state() const { return leadership_state_; }
  log::LogNode& log() { return registrar_.log(); }
  std::string WriteObstacle() const { return registrar_.WriteObstacle(); }
  // The other masters that --masters or ZooKeeper names now.
  std::vector<io::Endpoint> peers() const;

  // The id by which agents and frameworks know the cluster. It is the log's id,
  // unless the registry is in memory, and is empty before the log is formed.
  std::string ClusterId();
  // The generation in this master's terms.
  uint32_t Generation();

  // The time from Start until the replica had read its log and first voted.
  std::optional<io::Duration> fetch_time() const { return fetch_time_; }

  const registry::Registrar& registrar() const { return registrar_; }

  void Apply(registry::Operation operation, OnApplied done) override;
  void Confirm(std::function<void()> done) override;
  std::vector<std::string> MembersBefore(uint32_t version) const override;
  const registry::RegistryState& state() const override {
    return registrar_.state();
  }

 private:
  void OnLeader(const std::optional<mesos::v1::MasterInfo>& leader) override;
  void OnElected() override;
  void OnDeposed(const absl::Status& reason) override;
  void OnElectionProblem(const std::string& words) override;

  void OnAnnouncementLost(const absl::Status& reason) override;

  // These report on the ZooKeeper group of the log's replicas.
  void OnMembers(const std::optional<election::Members>& members) override;
  void OnJoined(int32_t sequence) override;
  void OnMembershipLost(const absl::Status& reason) override;
  void OnProblem(const std::string& message) override;

  // These read ZooKeeper's record of the cluster id and compare it with the
  // log.
  void ReadRecord();
  void OnRecord(const std::optional<std::string>& content);
  void OnRecordChecked(const absl::Status& checked);
  // The leader writes the record, or finds it in place, and then calls `then`.
  void ClaimRecord(std::function<void()> then);
  void OnClaimed(const std::optional<std::string>& content,
                 const std::function<void()>& then);
  void OnForeignRecord(const absl::Status& why);
  // Announces in ZooKeeper a leader that was elected without it.
  void Announce();
  void AnnounceAfter(io::Duration delay);

  // The log reports whether this replica votes.
  void OnVoting(bool voting);
  // Starts or stops campaigning, depending on whether this master could lead.
  void UpdateCandidacy();
  void UpdateCandidacySoon();
  void StopRecovering();
  void BeginToLead(uint64_t epoch);
  // Ends the term when the process wakes from a stall that has outlasted its
  // ZooKeeper session, before it serves another request.
  void WatchForStalls();
  bool in_memory() const { return options_.in_memory_disk != nullptr; }
  bool elects_itself() const { return !options_.masters.empty(); }
  void Recover();
  void OnRecovered(const absl::StatusOr<uint64_t>& epoch);
  void OnLogLeader(const std::optional<registry::Registrar::Leader>& leader);
  void OnLost(absl::string_view reason);
  void EndTerm();
  void StandBy(absl::string_view reason);
  void ForgetOwnTerm();
  void SetProblem(std::string* problem, const std::string& words);
  void JoinReplicas();
  void SetPeers();
  void WatchNamedPeers();
  std::string ReplicaName() const;
  election::GroupOptions ZooKeeperGroup() const;

  io::Environment& environment_;
  const MasterOptions& options_;
  Listener* const listener_;
  mesos::v1::MasterInfo me_;
  LeadershipState leadership_state_;
  registry::Registrar registrar_;
  // Null unless --masters has host names.
  std::unique_ptr<election::MasterNames> names_;
  io::Timer names_timer_;
  io::Timer stall_timer_;
  uint32_t in_memory_generation_ = 0;
  io::Instant started_;
  std::optional<io::Duration> fetch_time_;
  // The replicas that are registered in ZooKeeper.
  std::vector<io::Endpoint> found_replicas_;
  std::unique_ptr<election::Group> replicas_;
  std::unique_ptr<election::ClusterRecord> record_;
  std::unique_ptr<OnlyMemberRecord> only_member_;
  // True once the record is known not to name another cluster.
  bool record_checked_ = false;
  // True if this master contends, or will once the record is checked.
  bool contends_ = false;
  bool votes_ = false;  // True if this replica votes in the log.
  bool reaches_majority_ = true;
  // Fires when the record is to be read or claimed again.
  io::Timer record_timer_;
  io::Timer claim_timer_;  // The deadline for claiming the record.
  io::Timer candidacy_timer_;
  std::string record_problem_;
  std::string election_problem_;
  std::string replicas_problem_;
  std::unique_ptr<election::Contender> contender_;
  bool campaigning_ = false;  // True if `contender_` campaigns for this master.
  std::unique_ptr<election::Announcement> announcement_;
  // The callbacks of Confirm that wait for the next barrier.
  std::vector<std::function<void()>> unconfirmed_;
  io::Timer confirm_timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_LEADERSHIP_LEADERSHIP_H_
