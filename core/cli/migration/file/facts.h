// What an export of Quorate has for `mesos simulate`, beyond the answers that
// Mesos also gives. The exports of earlier releases lack all of it.

#ifndef QUORATE_CORE_CLI_MIGRATION_FILE_FACTS_H_
#define QUORATE_CORE_CLI_MIGRATION_FILE_FACTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"
#include "core/protocol/client/quorum.h"

namespace quorate::migration {

// The extremes of some measured times. It is empty if there are none.
struct TimeRange {
  std::vector<int64_t> millis;

  void Read(const client::Field& in);
};

// The flags that say where a master runs.
struct MasterPlace {
  static constexpr char kSubject[] = "the master's list of flags";

  std::string hostname;
  std::string domain;  // JSON.

  void Read(const client::Field& in);
};

// In Export::cluster.
struct MasterFacts {
  std::optional<client::Quorum> quorum;
  // By address, for the members that have answered.
  std::map<std::string, MasterPlace> places;
  // By agent id, for the hosts that have joined with `mesos init` or `join`.
  std::map<std::string, std::string> host_names;

  void Read(const client::Field& in);
};

// The times are those of the instances of the current configuration.
struct AppFacts {
  std::string id;
  // It has instances of an earlier configuration, and no working one of this.
  bool unproven = false;
  bool suspended = false;
  TimeRange start;
  TimeRange health;     // After the start.
  TimeRange readiness;  // After the start.

  void Read(const client::Field& in);
};

struct VolumeFacts {
  std::string name;
  std::string agent_id;
  std::string host;
  std::string copy_id;  // Empty in an export of 3.1.

  void Read(const client::Field& in);
};

// In Export::marathon.
struct MarathonFacts {
  std::optional<client::ReplicaList> replicas;
  bool known = false;  // Without it, the remaining members have no meaning.
  std::vector<std::string> default_accepted_resource_roles;
  int64_t draining_ms = 0;
  int64_t min_revive_offers_ms = 0;
  int64_t max_instances_per_offer = 0;
  uint64_t max_running_deployments = 0;
  uint64_t max_definition_bytes = 0;
  bool restrict_gpu_agents = true;
  std::vector<AppFacts> apps;
  std::vector<VolumeFacts> named_volumes;
  // Sentences on the state that no other member conveys.
  std::vector<std::string> unexported;

  void Read(const client::Field& in);
};

struct JobFacts {
  std::string role;
  int64_t waiting_runs = 0;
  TimeRange run;

  void Read(const client::Field& in);
};

// In Export::chronos.
struct ChronosFacts {
  std::optional<client::ReplicaList> replicas;
  bool known = false;  // As in MarathonFacts.
  std::string mesos_role;
  int64_t decline_offer_ms = 0;
  int64_t failure_retry_ms = 0;
  int64_t unreachable_timeout_ms = 0;
  int64_t disable_after_failures = 0;
  double task_cpus = 0;
  double task_mem = 0;
  double task_disk = 0;
  std::string task_epsilon;
  std::map<std::string, JobFacts> jobs;

  void Read(const client::Field& in);
};

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_FILE_FACTS_H_
