// The replicated log alone: replicas on their own hosts, and a client that
// appends through the current leader.

#ifndef QUORATE_SIM_LOG_CLUSTER_H_
#define QUORATE_SIM_LOG_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/log/log_node.h"
#include "sim/checkers/log/durability.h"
#include "sim/checkers/log/log_agreement.h"
#include "sim/checkers/log/recoverability.h"
#include "sim/cluster/log/log_disks.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {

class LogReplica;

struct LogClusterOptions {
  // The number of initial members. Add creates further replicas.
  int replicas = 3;
  // Whether replicas campaign by themselves. Otherwise Elect asks one to.
  bool builtin_election = false;
  // Options of every replica beyond address, directory, quorum and observer.
  log::LogOptions log = SmallLog();
  // If false, the replicas reach nobody through the network. The caller gives
  // them links with LogNode::Accept, and judges their elections.
  bool uses_network = true;

  // Uses small journals, which roll over often.
  static log::LogOptions SmallLog();
};

// Draws a change that adds one of `others`, removes a member, or replaces a
// member with one of `others`. At least one member remains.
log::MemberChange DrawChange(const std::vector<std::string>& members,
                             const std::vector<std::string>& others,
                             io::Random& random);

class LogCluster {
 public:
  LogCluster(World& world, int replicas)
      : LogCluster(world, LogClusterOptions{.replicas = replicas}) {}
  LogCluster(World& world, LogClusterOptions options);
  ~LogCluster();

  int size() const { return static_cast<int>(machines_.size()); }
  Host& host(int i) { return *machines_[i].host; }
  // The replica's advertised address.
  io::Endpoint address(int i) const;
  // The process of that replica; it may have ended.
  Process& process(int i) { return *machines_[i].process; }
  // Returns null while the replica is down.
  log::LogNode* node(int i);
  log::LogStatus status(int i);
  // A cheap subset of status(), for conditions that run after each event.
  log::LogProgress progress(int i);
  // The member id of the replica's latest incarnation, or "" before it had one.
  const std::string& id(int i) { return machines_[i].id; }
  Network& network() { return network_; }
  LogAgreement& agreement() { return agreement_; }
  LogDisks& disks() { return disks_; }
  Durability& durability() { return durability_; }

  // Adds a host that runs an empty replica with this --quorum. The others learn
  // its address from it at once, and from their options at their next start.
  int Add(int quorum);
  // Like Add, for a replica that forms or belongs to another log. The checker
  // does not watch it, and Converged ignores it.
  int AddForeign(int quorum);
  bool foreign(int i) const { return machines_[i].foreign; }
  // These take effect at the replica's next start.
  void SetForeign(int i) { machines_[i].foreign = true; }
  void SetQuorum(int i, int quorum) { machines_[i].quorum = quorum; }
  void SetJoinToken(int i, std::string token) {
    machines_[i].join_token = std::move(token);
  }
  void SetAutoInitialize(int i, bool value) {
    machines_[i].auto_initialize = value;
  }
  // Both take effect at the next start. `change` applies on top of the
  // cluster's options, and `protocol` gives the versions that the replica
  // speaks.
  void ChangeOptions(int i,
                     const std::function<void(log::LogOptions&)>& change);
  void SetProtocol(int i, const wire::Versions& protocol) {
    machines_[i].options.protocol = protocol;
  }
  void Start(int i);
  // Starts a second replica on the directory of replica `i`, at another port.
  Process& StartSecond(int i);
  void Kill(int i) { machines_[i].process->Kill(); }
  void LosePower(int i) { machines_[i].host->LosePower(); }
  // Returns false for -1, which stands for no replica.
  bool up(int i) const;
  // HealAll does not restart a retired replica.
  void Retire(int i);
  bool retired(int i) const { return machines_[i].retired; }
  // Whether the replica is quarantined: it no longer votes, and its peers do
  // not talk to it.
  bool Quarantined(int i);

  // These forward to disks(). The replica must be down.
  void Wipe(int i) { disks_.Wipe(i); }
  FileSystem::NodePtr Backup(int i) { return disks_.Backup(i); }
  void Restore(int i, const FileSystem::NodePtr& backup) {
    disks_.Restore(i, backup);
  }
  void Clone(int from, int to) { disks_.Clone(from, to); }
  absl::StatusOr<uint32_t> Force(int i);
  // Overwrites the replica's files with garbage or zeros, except for the
  // superblock, which holds its identity and its promise.
  void LoseContents(int i, bool zeros);
  // Flips a bit in one of every `of` sectors, but not in the superblock.
  void DamageSectors(int i, uint64_t of, io::Random& random);
  // Informs the oracle of damage that the caller has done to the disk.
  void SetDiskState(int i, DiskState state) { disks_.SetState(i, state); }
  // Returns the files in the replica's directory, by path. They may be
  // modified.
  std::map<std::string, FileSystem::NodePtr> Files(int i);

  // Blocks the traffic between two replicas in both directions.
  void Cut(int i, int j);
  void CutOneWay(int from, int to);
  // Heals all links and starts every replica that is not retired.
  void HealAll();

  // Asks a replica to lead, unless it does or tries already.
  void Elect(int i);
  // Makes replica `i` hand its leadership to another replica at once, which is
  // `successor` if that is available.
  void TransferLeadership(int i, std::optional<int> successor = std::nullopt);
  // Returns the replicas that believe that they lead.
  std::vector<int> Leaders();
  // If replica `i` leads, appends an entry of slightly more than `bytes`. The
  // checker receives the outcome.
  void Append(int i, size_t bytes = 0);
  void Truncate(int i, uint64_t to);
  // Requests a change from DrawChange at replica `at`.
  void ChangeAnyMembers(int at, io::Random& random);
  // Requests a membership change at replica `at`. Members are given by index.
  void ChangeMembers(int at, const std::vector<int>& add,
                     const std::vector<int>& remove, bool bulk = false);
  // Replaces the member `old_id`, which has lost its disk, with replica
  // `fresh`.
  void ReplaceId(int at, const std::string& old_id, int fresh);
  // The outcome of the latest membership change.
  std::optional<absl::Status> change_outcome;
  // The operator's decisions that have succeeded: the ids that were removed and
  // that no request has ever added, and the highest truncation.
  std::vector<std::string> RemovedForGood() const;
  uint64_t truncated() const { return truncated_; }
  // Starts a linearizable read at replica `i`. Fails the run if the answer
  // lacks an append that was acknowledged before the read began, or if no
  // quorum of the present members has confirmed the leader since.
  void Read(int i);
  uint64_t reads_answered() const { return reads_answered_; }

  // Reads the replica's log from its base to its last learned entry, as a user
  // would, and fails the run if that differs from the acknowledged appends.
  // Every new leader is read this way up to its epoch.
  using OnReadBack = std::function<void(const absl::Status&)>;
  void ReadBack(int i, OnReadBack done);
  uint64_t read_back() const { return read_back_; }

  // Describes the replicas to the oracle. All that are not retired run and
  // reach each other from now on, and faults continue on the `disturbed` ones.
  std::vector<KnownReplica> KnownReplicas(const std::vector<int>& disturbed);
  // Declares that every requested membership change is decided or abandoned.
  void NoteMembersSettled() { members_changed_ = false; }
  Prognosis Foresee(const std::vector<int>& disturbed = {});
  // Whether the replica's disk may be restored from a backup, while no replica
  // runs, without exceeding the faults that the log tolerates.
  bool MayForget(int i);
  // Marks as whole the disks of replicas that have recovered their lost data
  // and are known to have no forgotten vote.
  void NoteRepairs();

  uint64_t acknowledged() const { return durability_.acknowledged(); }
  // Returns a condition that holds once an append that begins after this call
  // is acknowledged. A late answer to an earlier one shows no progress.
  std::function<bool()> NewAppendSucceeds() const {
    return [this, first = next_payload_] { return succeeded_below_ > first; };
  }
  // Whether every running replica has learned all that any replica has.
  bool Converged();
  // Returns the indexes of the voting replicas, as replica `i` knows them.
  std::vector<int> Members(int i);

 private:
  struct Machine {
    std::unique_ptr<Host> host;
    Process* process = nullptr;
    int quorum = 0;
    int last_quorum = 0;  // That of the latest start.
    bool auto_initialize = true;
    // Overrides the join token in the log's options.
    std::optional<std::string> join_token;
    log::LogOptions options;
    bool other_options = false;
    // The protocol versions with which the replica last started.
    std::optional<wire::Versions> last_protocol;
    bool retired = false;
    bool foreign = false;
    std::string id;
    // The replica's promise at the time when its disk lost its contents.
    LogAgreement::BallotKey promised;
  };

  int AddMachine(int quorum);
  // Returns the options for the next start, without those that depend on the
  // process.
  log::LogOptions OptionsOf(int i) const;
  std::vector<io::Endpoint> Addresses() const;
  void CountRestart(Machine& machine);
  // See World::demand_recovery.
  void Recover();
  // Returns the status of every replica.
  std::string StatusReport();
  void Change(int at, const log::MemberChange& change);
  void CheckConfirmed(int i, uint64_t since);
  void OnLeads(int i, uint64_t epoch);
  void OnDeposed(int i, const absl::Status& reason);
  void ReadOn(int i, uint64_t from, uint64_t to, OnReadBack done);
  bool MembersSettled() const;
  LogReplica* replica(int i);

  World& world_;
  const LogClusterOptions options_;
  Network network_;
  LogAgreement agreement_;
  LogDisks disks_;
  Durability durability_;
  uint64_t next_payload_ = 0;
  uint64_t succeeded_below_ = 0;  // One past the last acknowledged payload.
  uint64_t reads_answered_ = 0;
  uint64_t read_back_ = 0;
  uint64_t truncated_ = 0;
  std::set<std::string> removed_;
  std::set<std::string> asked_to_add_;
  bool members_changed_ = false;
  World::DiagnosticsHandle diagnostics_;
  std::vector<Machine> machines_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_LOG_CLUSTER_H_
