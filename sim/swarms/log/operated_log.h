// Five hosts on which an operator runs a log, rightly or wrongly, while a
// client writes to every replica that takes a write. Unlike LogCluster, this
// allows for several histories.
//
//   OperatedLog log(world);
//   log.Start(0, {.quorum = 1});
//   log.Check();
//   log.Clone(0, 1);
//   log.Start(1, OperatedLog::Among(3));
//   log.Check();

#ifndef QUORATE_SIM_SWARMS_LOG_OPERATED_LOG_H_
#define QUORATE_SIM_SWARMS_LOG_OPERATED_LOG_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/log/log_node.h"
#include "sim/world/file_system.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {

class OperatedLog {
 public:
  static constexpr int kHosts = 5;
  static constexpr char kDirectory[] = "/var/lib/log";

  // The defaults are those of a master without flags.
  struct Flags {
    int quorum = 1;  // 0 on a host from `mesos init`.
    std::set<int> peers = {};
    friend bool operator==(const Flags&, const Flags&) = default;
  };
  // The right flags for a log on the first `hosts` hosts.
  static Flags Among(int hosts);

  // A write that a replica has acknowledged.
  struct Write {
    int host;
    std::string cluster_id;
    uint64_t payload;
    io::Instant when;
  };

  explicit OperatedLog(World& world);
  ~OperatedLog();

  // Each of these stops the replica on host `i` first, if it runs.
  void Start(int i, Flags flags);
  void Stop(int i);
  void LosePower(int i);
  void Wipe(int i);
  void Revert(int i, const FileSystem::NodePtr& snapshot);
  // `mesos-log force`, `backup` and `restore`. They return false, or null, if
  // the tool refuses.
  bool Force(int i);
  FileSystem::NodePtr BackUp(int i);
  bool Restore(int i, const FileSystem::NodePtr& backup);

  // The disk of a host, which may run.
  FileSystem::NodePtr Snapshot(int i);
  void Clone(int from, int to);
  void Isolate(int i);
  // The client stops writing to that host.
  void Neglect(int i) { sites_[i].is_neglected = true; }

  // Runs `mesos-log accept-loss` against that replica.
  void AcceptLoss(int i);

  // A witness is told of each leader's changes, and sees each replica before
  // the client writes to it. `on_write` is called with each acknowledgement.
  log::LogNode::OnChange on_change = [](const auto&) {};
  std::function<bool(log::LogNode&)> may_write = [](auto&) { return true; };
  std::function<void(const Write&)> on_write = [](const auto&) {};

  // From their next starts, the replicas leave disputes to their hosts, as
  // those of Marathon and Chronos do.
  void LetHostsDecide() { hosts_decide_ = true; }
  // From now on, leaders write snapshots and truncate, as masters do.
  void BeginTruncations() { truncates_ = true; }
  // From now on, no user has asked for the writes, as for the states of tasks.
  // Only their elections then tell two histories apart.
  void OmitUsageMarks() { has_users_ = false; }

  // Fails the run, and reports the replicas and the operator's steps.
  void Fail(const std::string& cause);
  // Heals the network, and lets the replicas settle.
  void Settle();
  // Settles, and fails the run if two histories take writes, a replica mixes
  // two, or a status is untrue.
  void Check();

  bool up(int i) const;
  const Flags& flags(int i) const { return sites_[i].flags; }
  log::LogStatus status(int i) const;  // Empty while it is down.
  // The hosts that have acknowledged a write in the last second.
  std::set<int> Writers() const;
  const std::vector<Write>& writes() const { return writes_; }
  uint64_t next_payload() const { return next_payload_; }
  bool Holds(int i, uint64_t payload) const;
  // Whether `i` has the leader's entries, but for the latest.
  bool Follows(int i, int leader) const;

 private:
  class Replica;
  struct Site {
    std::unique_ptr<Host> host;
    Process* process = nullptr;
    Flags flags = {};
    bool is_neglected = false;
  };

  void ReplaceDisk(int i, const FileSystem::NodePtr& contents);
  Replica* replica(int i) const;
  io::Endpoint address(int i) const;
  // Records a step of the operator.
  void Tell(int i, const std::string& step);
  void WriteEverywhere();
  void CheckLastingCuts();
  bool MayBothWrite(int i, int j) const;
  void CheckStatus(int i, bool writes);
  std::string Describe() const;

  World& world_;
  const std::unique_ptr<io::Random> random_;
  Network network_;
  bool hosts_decide_ = false;
  bool truncates_ = false;
  bool has_users_ = true;
  std::string steps_;
  uint64_t next_payload_ = 0;
  uint64_t next_write_event_ = 0;
  std::vector<Write> writes_;
  World::DiagnosticsHandle diagnostics_;
  std::vector<Site> sites_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_OPERATED_LOG_H_
