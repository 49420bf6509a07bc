// Carries out the plans of switch_plan.h against two Chronos servers.
//
// After a request without an answer, it reads both servers again and plans
// anew. It may be destroyed at any moment; another one completes its work.

#ifndef QUORATE_CORE_CLI_MIGRATION_JOBS_JOB_SWITCH_H_
#define QUORATE_CORE_CLI_MIGRATION_JOBS_JOB_SWITCH_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/migration/jobs/switch_plan.h"
#include "core/protocol/client/framework_client.h"
#include "io/clock.h"

namespace quorate::migration {

class JobSwitch {
 public:
  static constexpr io::Duration kPollInterval = std::chrono::seconds(1);
  // A snapshot serves further graphs for this long.
  static constexpr io::Duration kSnapshotLife = std::chrono::seconds(10);

  struct Server {
    client::FrameworkClient& client;  // Outlives the switch.
    std::string api = "/v1/scheduler";
  };

  struct Options {
    // Selects the dependency graphs of these jobs. Empty selects all.
    std::set<std::string> jobs;
    SwitchRules rules;
    // How long to wait for quiet graphs, and for servers that do not answer.
    io::Duration wait = std::chrono::minutes(10);
  };

  struct Outcome {
    std::set<std::string> switched;  // The jobs of the graphs that it changed.
    // By the first job of a graph that has not switched: the reason.
    std::map<std::string, std::string> remaining;
  };

  struct Callbacks {
    std::function<void(const std::string& line)> on_progress;
    // Gets an error if a server cannot be read or a job does not exist.
    std::function<void(const absl::StatusOr<Outcome>&)> on_done;
  };

  JobSwitch(io::Clock& clock, Server source, Server target, Options options,
            Callbacks callbacks);

 private:
  using OnValue = std::function<void(const json::Value&)>;

  void Read(const Server& server, const std::string& path, OnValue done);
  void TakeSnapshot();
  void OnSnapshot();
  void NextGraph();
  void NextWrite();
  void OnWritten(const absl::Status& status);
  void NoteRemaining(const std::string& reason);
  // Takes another snapshot later, unless Options::wait has passed.
  void RetryOrEnd(const absl::StatusOr<Outcome>& result);

  io::Clock& clock_;
  const Server source_;
  const Server target_;
  const Options options_;
  const Callbacks callbacks_;
  const io::Instant give_up_at_;
  JobSnapshot snapshot_;
  io::Instant snapshot_expires_;
  bool has_read_ = false;
  // True if anything has been written since the snapshot.
  bool has_written_ = false;
  std::vector<JobGraph> graphs_;  // Still to do. The last is the current one.
  SwitchPlan plan_;
  size_t written_ = 0;
  std::map<std::string, std::string> refused_;  // As Outcome::remaining.
  std::set<std::string> shown_;
  Outcome outcome_;
  io::Timer timer_;
};

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_JOBS_JOB_SWITCH_H_
