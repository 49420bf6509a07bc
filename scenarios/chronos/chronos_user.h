#ifndef QUORATE_SCENARIOS_CHRONOS_CHRONOS_USER_H_
#define QUORATE_SCENARIOS_CHRONOS_CHRONOS_USER_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/chronos/job/options.h"
#include "sim/checkers/chronos/run_accounting.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"

namespace quorate::scenarios {

// Short retries, and a history that holds every run of a scenario.
chronos::ChronosOptions SimulatedOptions();

// Posts jobs through the API of any instance, remembers when they are due, and
// verifies the histories with RunAccounting. OneWriter watches the jobs that
// are not concurrent. In JSON arguments, single quotes stand for double quotes.
class ChronosUser {
 public:
  // All arguments outlive the user.
  ChronosUser(sim::World& world, sim::Cluster& cluster,
              sim::FrameworkHostGroup& group, sim::ApiClient& client);
  ~ChronosUser() { cluster_.checks().one_writer().subject_of = nullptr; }

  // Repeats the request until a leader has answered. `target` is relative to
  // /v1/scheduler.
  http::Response Call(const std::string& method, const std::string& target,
                      const std::string& body = "");

  // Posts a job that is due `count` times, first at the returned time, which is
  // 30 s from now. `fields` are further members of the job's JSON object.
  io::WallTime AddPeriodic(const std::string& name, int count,
                           io::Duration period, const std::string& fields);
  // The same for a job whose due times the caller has worked out.
  void AddScheduled(const std::string& name, const std::string& fields,
                    std::set<int64_t> due_ms);
  void AddDependent(const std::string& name, const std::string& parent,
                    const std::string& fields);
  void AddJoin(const std::string& name, const std::vector<std::string>& parents,
               const std::string& fields);
  // Declares that the job's runs may end as killed.
  void NoteKill(const std::string& name) { killed_.insert(name); }
  // Leaves the job out of Verify.
  void Forget(const std::string& name);

  // The body with which a scheduled job was posted.
  const std::string& body(const std::string& name) const {
    return bodies_.at(name);
  }
  json::Value History(const std::string& name);
  // How many of the job's due times have that outcome.
  int64_t Count(const std::string& name, absl::string_view outcome);
  sim::RunAccounting& runs() { return runs_; }

  // Waits until all due times have passed and all runs have ended, which must
  // take no longer than `at_most`, and verifies every job's history. Meanwhile,
  // the user retires the former agents for which a run waits.
  void Verify(io::Duration at_most);

 private:
  void Post(const std::string& endpoint, const std::string& name,
            const std::string& fields);
  bool AllRunsHaveEnded();
  // Returns the job's history, after checking it against the posted definition.
  json::Value VerifyPolicy(const std::string& name);

  sim::World& world_;
  sim::Cluster& cluster_;
  sim::FrameworkHostGroup& group_;
  sim::ApiClient& client_;
  const std::unique_ptr<io::Random> random_;
  sim::RunAccounting runs_;
  std::map<std::string, std::string> bodies_;
  std::map<std::string, std::set<int64_t>> due_ms_;
  std::map<std::string, std::vector<std::string>> parents_;
  std::set<std::string> killed_;
  std::set<std::string> exclusive_;  // The jobs that are not concurrent.
};

// The bodies of the operator calls DRAIN_AGENT and REACTIVATE_AGENT.
std::string DrainCall(const std::string& agent_id);
std::string ReactivateCall(const std::string& agent_id);

// A cluster with three instances of Chronos, on the store that the seed picks.
struct ChronosCluster {
  explicit ChronosCluster(
      sim::World& world,
      const chronos::ChronosOptions& options = SimulatedOptions(),
      int masters = 1);

  sim::Cluster cluster;
  sim::FrameworkHostGroup group;
  sim::ApiClient client;
  ChronosUser user;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_CHRONOS_CHRONOS_USER_H_
