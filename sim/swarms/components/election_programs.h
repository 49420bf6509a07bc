// The programs of Swarm.Election.

#ifndef QUORATE_SIM_SWARMS_COMPONENTS_ELECTION_PROGRAMS_H_
#define QUORATE_SIM_SWARMS_COMPONENTS_ELECTION_PROGRAMS_H_

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/coordination/election/cluster_record.h"
#include "core/coordination/election/election.h"
#include "sim/world/machine.h"
#include "sim/world/world.h"

namespace quorate::sim {

// What the programs of a run share.
struct ElectionRun {
  World& world;
  election::GroupOptions group;
  // The content of the cluster record, once any program has found one.
  std::optional<std::string> record;
  // Whether ZooKeeper may have refused an operation by now.
  bool may_refuse = false;
};

// Looks the cluster record up, and follows the leader. A candidate also claims
// the record and campaigns, and exits when it is deposed.
class ElectionMember final : public Program,
                             private election::Contender::Listener {
 public:
  ElectionMember(io::Environment& environment, ElectionRun& run, std::string id,
                 bool candidate);

  const std::string& id() const { return id_; }
  bool elected() const { return elected_; }
  // The id of the leader; "" for none, and nullopt before the first report.
  const std::optional<std::string>& leader() const { return leader_; }
  bool awaits_record() const { return lookup_ != nullptr; }
  bool has_record_problem() const { return has_record_problem_; }
  // Only a candidate is told of these.
  const std::string& problem() const { return problem_; }
  // All problems that were reported so far, also those of the lookup.
  const std::set<std::string>& problems() const { return problems_; }

 private:
  void OnLeader(const std::optional<mesos::v1::MasterInfo>& leader) override;
  void OnElected() override;
  void OnDeposed(const absl::Status& reason) override;
  void OnElectionProblem(const std::string& message) override;
  void LookUpRecord(bool claims);
  void NoteProblem(const std::string& message);
  void Fail(absl::string_view what);

  io::Environment& environment_;
  ElectionRun& run_;
  const std::string id_;
  bool elected_ = false;
  bool has_record_problem_ = false;
  std::optional<std::string> leader_;
  std::string problem_;
  std::set<std::string> problems_;
  std::unique_ptr<election::ClusterRecord> lookup_;
  std::unique_ptr<election::Contender> contender_;
  std::unique_ptr<election::Detector> detector_;
};

// Publishes itself as a leader that was elected without ZooKeeper.
class LeaderPublisher final : public Program,
                              private election::Announcement::Listener {
 public:
  static constexpr char kId[] = "publisher";

  LeaderPublisher(io::Environment& environment, election::GroupOptions group);

  bool is_lost() const { return is_lost_; }
  const std::string& problem() const { return problem_; }

 private:
  void OnAnnouncementLost(const absl::Status&) override { is_lost_ = true; }
  void OnElectionProblem(const std::string& message) override {
    problem_ = message;
  }

  bool is_lost_ = false;
  std::string problem_;
  std::unique_ptr<election::Announcement> announcement_;
};

// An operator's client of ZooKeeper. Like a person, it does not retry.
class ZooKeeperOperator final : public Program,
                                private io::CoordinationSession::Listener {
 public:
  ZooKeeperOperator(io::Environment& environment, election::GroupOptions group);

  // The names are below the group's path, which "" itself stands for.
  void Create(const std::string& name, const std::string& content);
  void Delete(const std::string& name);
  // Deletes the candidate's znode at `rank`, modulo their number; 0 leads.
  void DeleteCandidate(size_t rank);
  // Sets `names` to the children of the group's path, soon.
  void List();
  std::optional<std::vector<std::string>> names;

 private:
  void Connect();
  void OnConnected(int64_t) override {}
  void OnDisconnected() override {}
  void OnExpired() override { Connect(); }
  void OnAuthenticationFailed() override {}

  io::Environment& environment_;
  const election::GroupOptions group_;
  std::unique_ptr<io::CoordinationSession> session_;
};

// Whether a candidate has made this znode.
bool IsCandidateZnode(const std::string& name);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_COMPONENTS_ELECTION_PROGRAMS_H_
