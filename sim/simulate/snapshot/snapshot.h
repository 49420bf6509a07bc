// An export in the forms from which a simulated cluster starts: what each agent
// reports when it registers, and what Marathon and Chronos find in their
// stores. To the master, the start looks like a failover.

#ifndef QUORATE_SIM_SIMULATE_SNAPSHOT_SNAPSHOT_H_
#define QUORATE_SIM_SIMULATE_SNAPSHOT_SNAPSHOT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/chronos/job/options.h"
#include "core/cli/migration/file/export_file.h"
#include "core/coordination/store/store.h"
#include "core/marathon/marathon.h"
#include "core/marathon/state/instance.h"
#include "core/master/state/options.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/wire/agent.pb.h"
#include "core/resources/resources.h"
#include "io/clock.h"
#include "sim/simulate/snapshot/servers.h"

namespace quorate::whatif {

// The framework ids of the simulated schedulers. A task that neither of them
// owns keeps its exported framework id, under which no scheduler subscribes.
inline constexpr char kMarathonId[] = "simulated-marathon";
inline constexpr char kChronosId[] = "simulated-chronos";

struct TaskSeed {
  enum class Health { kHealthy, kStarting, kUnhealthy };

  wire::AgentTask listing;
  Health health = Health::kHealthy;
  // The app or pod, if this task represents one of its instances. Of a pod's
  // tasks, only one does.
  std::string app;
  std::string address;  // See TaskAddress.
};

struct AgentSeed {
  mesos::v1::AgentInfo info;
  marathon::AgentPtr fields;  // As constraints see the agent, with its address.
  Resources total;
  bool deactivated = false;
  std::vector<TaskSeed> tasks;
  std::vector<wire::ReregisterAgent::Executor> executors;
  // From each persistence id in `total` to the exported one.
  std::map<std::string, std::string> volume_ids;
  // When it joined the leader, which offers older agents first. 0 if unknown.
  double registered_time = 0;
};

// What the exported instances of one app took.
struct Timings {
  std::vector<io::Duration> start;   // From the launch until the instance ran.
  std::vector<io::Duration> health;  // From running until healthy.
  std::vector<io::Duration> readiness;  // From healthy until ready.
};

struct Snapshot {
  std::string name;
  io::WallTime time;
  size_t task_count = 0;

  int masters = 1;
  master::MasterOptions master;
  // The bodies of the operator calls that restore weights, quotas and windows.
  std::vector<std::string> operator_calls;
  std::vector<AgentSeed> agents;
  std::map<std::string, mesos::v1::FrameworkInfo> frameworks;  // By id.

  marathon::MarathonOptions marathon;
  store::State marathon_store;
  size_t app_count = 0;
  std::map<std::string, Timings> timings;  // By app.
  // The healthy instances of each app that had fewer than it asks for.
  std::map<std::string, int> incomplete_apps;

  chronos::ChronosOptions chronos;
  store::State chronos_store;
  // For each job, the time between two runs, or zero if it does not repeat.
  std::map<std::string, io::Duration> job_periods;

  // Sentences for the report. A gap is a part of the cluster that is missing
  // from the simulation, so that no result can be trusted to be complete.
  std::vector<std::string> assumptions;
  std::vector<std::string> gaps;

  Servers servers;
  // The definitions of which no instance works, while older instances run.
  std::map<std::string, marathon::RunSpecPtr> unproven_apps;
  // Agents have reservations, and the export does not tell who accepts them.
  bool guesses_accepted_roles = false;
  std::map<std::string, std::vector<io::Duration>> run_times;  // By job.
  std::map<std::string, io::Duration> run_ages;  // By simulated task id.
};

// Whatever cannot be converted becomes one of Snapshot::gaps.
Snapshot ReadSnapshot(const migration::Export& file);

// Sets what `agent` derives from `info` and `total`. `number` is unique among
// the agents, and selects the address.
void CompleteAgent(size_t number, AgentSeed& agent);

// The address of the agent's task with this serial number. It begins with the
// agent's address, and only Marathon's probes use it.
std::string TaskAddress(const std::string& agent_ip, uint64_t serial);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_SNAPSHOT_SNAPSHOT_H_
