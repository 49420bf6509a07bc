// The cluster that one input drives. steps.cc takes its steps, and healing.cc
// checks it afterwards.

#ifndef QUORATE_FUZZ_REPLICA_STEPPED_LOG_H_
#define QUORATE_FUZZ_REPLICA_STEPPED_LOG_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "fuzz/replica/mailbox.h"
#include "fuzz/replica/steps.h"
#include "sim/log_cluster.h"

namespace quorate::fuzz {

struct Step {
  uint8_t kind;
  uint8_t who;
  uint8_t whom;
  uint8_t detail;
  uint8_t wait;  // How long the cluster runs before the next step.
};
static_assert(sizeof(Step) == kStepBytes);

struct Settings {
  explicit Settings(const Step& first)
      : founders(first.kind % 8 == 7   ? 1
                 : first.kind % 8 >= 5 ? 5
                                       : 3),
        spares(first.kind / 8 % 3),
        builtin_election(first.who % 3 == 2),
        is_master(first.whom % 2 == 1),
        tests_followers(builtin_election && first.detail % 2 == 1),
        tests_requests(first.detail / 2 % 2 == 1),
        has_blackout(first.detail / 4 % 4 == 3),
        tests_leaders(first.detail / 16 % 4 == 3),
        tests_failovers(first.detail / 64 == 3),
        tests_late_requests(first.whom / 2 % 4 == 3),
        tests_timers(first.whom / 8 % 16 == 15),
        omits_optional_fields(first.who / 3 % 4 == 3),
        seed(first.wait) {}

  int founders;
  int spares;
  bool builtin_election;
  bool is_master;  // It has the options that a master gives its log.
  // These select further checks of the healed log.
  bool tests_followers;
  bool tests_requests;
  bool has_blackout;
  bool tests_leaders;
  bool tests_failovers;
  bool tests_late_requests;
  bool tests_timers;
  bool omits_optional_fields;
  uint64_t seed;  // Decides the members' ids, and what a power loss keeps.
};

class SteppedLog {
 public:
  SteppedLog(sim::World& world, const Settings& settings, Counts& counts);

  void Take(const Step& step);
  void Finish();

 private:
  using Action = void (SteppedLog::*)(const Step&);

  template <typename... Words>
  void Say(const Words&... words) {
    if (world_.observer != nullptr)
      world_.Span("user", absl::StrCat(words...), true);
  }
  // A third of the choices mean a leader, and a third the previous replica,
  // since most bugs need several faults of the same one.
  int Pick(uint8_t choice);
  void Wait(uint8_t choice);

  void AwaitVote(int i, size_t bytes, bool is_bare);

  void Append(const Step& step);
  void AppendAndLosePower(const Step& step);
  void AppendMany(const Step& step);
  void AppendBarely(const Step& step);
  void Read(const Step& step);
  void Truncate(const Step& step);
  void ChangeMembers(const Step& step);
  void Elect(const Step& step);
  void Disturb(const Step& step);
  void Heal(const Step& step);
  void MoveMessage(const Step& step);
  void Crash(const Step& step);
  void StartAll(const Step& step);
  void DamageSector(const Step& step);
  void BreakDisk(const Step& step);

  // Gives the rule to the links from each of `from` to each of `to`, which are
  // sets of bits.
  void SetRules(unsigned from, unsigned to, Mailbox::Rule rule);
  std::string NamesOf(unsigned replicas) const;
  void HealMajority();
  // Returns whether the log had to recover.
  bool HealEverything();
  void CheckRequests();
  void CheckRemoval(int leader);
  void CheckLateRequests();
  void CheckFollowers();
  // Waits for the answer to the latest change, and acts on a success at once.
  bool ActsOnChange(int leader, const std::vector<int>& removed,
                    io::Duration at_most);

  sim::World& world_;
  const Settings settings_;
  Counts& counts_;
  sim::LogCluster log_;
  Mailbox mailbox_{world_, log_};
  // Each disk has at most one of each of these faults.
  std::set<int> damaged_;
  std::set<int> failed_;
  bool was_full_ = false;
  int picked_ = settings_.founders - 1;
  const sim::World::DiagnosticsHandle diagnostics_ =
      world_.AddDiagnostics([this] { return mailbox_.DescribeRules(); });
};

constexpr unsigned kEveryone = ~0U;

}  // namespace quorate::fuzz

#endif  // QUORATE_FUZZ_REPLICA_STEPPED_LOG_H_
