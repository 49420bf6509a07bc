// One run of a what-if: a snapshot, a seed and a sequence of events.
//
//   Rehearsal rehearsal(snapshot, options, seed);
//   RETURN_IF_ERROR(rehearsal.Start());
//   RETURN_IF_ERROR(rehearsal.Play(events));
//   absl::StatusOr<Outcome> outcome = rehearsal.Judge();
//
// The same arguments give the same outcome. After an error, the rehearsal can
// only be destroyed.

#ifndef QUORATE_SIM_SIMULATE_REHEARSAL_H_
#define QUORATE_SIM_SIMULATE_REHEARSAL_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/simulate/cluster/simulated_cluster.h"
#include "sim/simulate/events.h"
#include "sim/simulate/ledger.h"
#include "sim/simulate/operator.h"
#include "sim/simulate/report/minimum.h"
#include "sim/simulate/report/report.pb.h"

namespace quorate::whatif {

struct RehearsalOptions {
  TaskTimes times;
  Minimum minimum;
  // How long the cluster may take to come to rest after the last event.
  io::Duration limit = std::chrono::hours(2);
  // Required to simulate a failover. Otherwise one master does the same,
  // faster.
  bool all_masters = false;
};

// A report without outcomes: what the snapshot has, and what is assumed.
Report NewReport(const Snapshot& snapshot, const RehearsalOptions& options,
                 const std::vector<Event>& events);

class Rehearsal {
 public:
  // `snapshot` outlives the rehearsal.
  Rehearsal(const Snapshot& snapshot, RehearsalOptions options, uint64_t seed);

  // Brings the cluster up, and lets it come to rest.
  absl::Status Start();
  // Carries out `events`, and lets the cluster come to rest. It may be
  // repeated.
  absl::Status Play(const std::vector<Event>& events);
  // Compares the present with the time of Start.
  absl::StatusOr<Outcome> Judge();

  // The values of an attribute, "hostname" or "@zone" among the live agents.
  std::vector<std::string> ValuesOf(const std::string& field);

 private:
  Operator::Result Do(const Event::Wait& event);
  absl::Status RunFor(io::Duration time);
  // Gives up on waiting work when nothing has changed for `wait_limit`.
  absl::Status Settle(io::Duration wait_limit);
  void CompareWithExport(
      const std::map<std::string, Ledger::Timeline>& exported);
  double SecondsAt(io::Instant time) const;
  void JudgeApps(Outcome& outcome);
  void JudgeJobs(Outcome& outcome);
  void JudgeRoom(Outcome& outcome);
  void ListGuesses(Outcome& outcome);
  void ListProblems(Outcome& outcome);

  const Snapshot& snapshot_;
  const RehearsalOptions options_;
  Ledger ledger_;
  SimulatedCluster cluster_;
  Operator operator_;
  bool started_ = false;
  io::Instant start_;
  std::map<std::string, JobResult> jobs_before_;
  std::map<std::string, Room> room_before_;
  Outcome outcome_;  // The events and the gaps so far.
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_REHEARSAL_H_
