// The configuration of an agent.

#ifndef QUORATE_CORE_AGENT_STATE_OPTIONS_H_
#define QUORATE_CORE_AGENT_STATE_OPTIONS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/agent/containerizer/isolation_options.h"
#include "core/coordination/election/election.h"
#include "core/framework/v0/options.h"
#include "core/protocol/link/link.h"
#include "io/environment.h"

namespace quorate::auth {
struct Config;
}

namespace quorate::io {
class System;
}

namespace quorate::agent {

// Lets the simulator's checkers observe an agent's status updates. A uuid has
// 16 bytes.
class UpdateObserver {
 public:
  virtual ~UpdateObserver() = default;
  // The agent has appended the update to its task's stream. Updates that are
  // recovered from a checkpoint are reported again. If `durable` is true, no
  // crash can lose the update.
  virtual void OnTaken(const std::string& framework_id,
                       const std::string& task_id, const std::string& uuid,
                       bool durable) = 0;
};

struct AgentOptions {
  io::Endpoint bind;       // --ip, --port
  io::Endpoint advertise;  // Defaults to `bind`.
  std::string hostname;    // Defaults to the advertised IP address.
  election::MasterLocation master;
  std::string work_dir;
  std::string runtime_dir;
  std::string launcher_dir;  // The directory of mesos-executor.
  // All resources in text form, such as "cpus:2;mem:1024". They include the
  // ones that main() has detected.
  std::string resources;
  std::string attributes;
  std::string default_role = "*";

  io::Duration registration_backoff_factor = std::chrono::seconds(1);
  io::Duration executor_registration_timeout = std::chrono::minutes(1);
  io::Duration executor_reregistration_timeout = std::chrono::seconds(2);
  io::Duration executor_shutdown_grace_period = std::chrono::seconds(5);
  io::Duration recovery_timeout = std::chrono::weeks(52);
  io::Duration gc_delay = std::chrono::hours(24 * 7);
  double gc_disk_headroom = 0.1;
  io::Duration disk_watch_interval = std::chrono::minutes(1);
  bool strict = true;     // --strict
  bool reconnect = true;  // --recover=reconnect, or cleanup
  bool switch_user = true;
  // The machine's boot id. If it differs from the checkpointed one, the machine
  // has restarted and all tasks are gone.
  std::string boot_id;

  // The value of each flag in Mesos' text form, for /flags.
  std::map<std::string, std::string> flags;
  std::string log_file;  // Served as /slave/log, unless it is empty.

  // Outlives the agent; may be null.
  UpdateObserver* update_observer = nullptr;

  IsolationOptions isolation;
  // What prepares containers: the fetcher, images, networks and so on. A task
  // that needs a step which is not here fails.
  std::vector<LaunchStepFactory> launch_steps;
  // Added to the environment of every executor, at the lowest precedence.
  std::optional<std::map<std::string, std::string>>
      executor_environment_variables;
  bool additive_reconfiguration = false;  // --reconfiguration_policy
  std::string secrets_dir;  // Empty: the agent has no files of secrets.
  // A task's stdout and stderr are rotated at this size; 0: never.
  uint64_t container_log_max_bytes = 0;
  int container_log_max_files = 5;

  std::string domain;  // --domain, as JSON. Empty: none.
  // For the system/* metrics. Outlives the agent; may be null.
  const io::System* system = nullptr;
  // Null: no authentication and no authorization.
  std::shared_ptr<const auth::Config> security;
  // A private directory below `runtime_dir`, where stored secrets outlast a
  // restart of the agent. Empty if `runtime_dir` is not in memory.
  std::string held_secrets_dir;
  v0::Options v0;
  // Each command task gets an executor process. Otherwise the agent does the
  // executor's work itself.
  bool executor_processes = false;
  // The journal is compacted from this size on, and keeps as many bytes
  // reserved for a full disk.
  uint64_t long_journal_bytes = 1 << 20;
  // Where the output of containers without a log daemon of their own also goes,
  // as in Docker's syslog-address. Empty: nowhere.
  std::string container_log_syslog;
  // Whether the history of usage is kept in the work directory.
  bool stores_usage = false;
  // The platform of the images that this host runs, such as "linux/amd64".
  // It is "*" if the host emulates others.
  std::string only_platform = {};
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_STATE_OPTIONS_H_
