// The configuration of a master.

#ifndef QUORATE_CORE_MASTER_STATE_OPTIONS_H_
#define QUORATE_CORE_MASTER_STATE_OPTIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/coordination/election/master_url.h"
#include "core/framework/v0/options.h"
#include "core/master/state/rate_limiter.h"
#include "core/protocol/link/link.h"
#include "io/environment.h"

namespace quorate::auth {
struct Config;
struct Source;
}  // namespace quorate::auth
namespace quorate::io {
class System;
}
namespace quorate::log {
class LogObserver;
}
namespace quorate::registry {
class RegistryObserver;
}
namespace quorate::web {
struct Bundle;
}

namespace quorate::problems {
class Sender;
}

namespace quorate::master {

class RegistryProgram;
struct JoinSettings;

// What a master does when it loses leadership.
enum class LostLeadership {
  kExit,  // Exit with io::kExitLostLeadership, to be restarted by a supervisor.
  kStandby,
};

struct MasterOptions {
  io::Endpoint bind;       // --ip, --port
  io::Endpoint advertise;  // --advertise_ip, --advertise_port; default bind
  std::string hostname;    // --hostname; default the advertised ip
  std::string work_dir;    // Holds the replicated log and the registry.
  // All masters, including this one. They elect a leader among themselves,
  // which is also announced in ZooKeeper if `zk` is set.
  std::vector<io::Endpoint> masters;
  // If `masters` is empty, ZooKeeper elects the leader. If this is unset too,
  // the master is standalone with a quorum of 1.
  std::optional<election::ZooKeeperUrl> zk;
  io::Duration zk_session_timeout = std::chrono::seconds(10);
  int quorum = 1;
  LostLeadership on_lost_leadership = LostLeadership::kExit;
  bool log_auto_initialize = true;
  // Whether a master that does not lead forwards requests to the leader instead
  // of redirecting them.
  bool proxy_to_leader = false;
  std::string cluster;  // The display name of the cluster.

  io::Duration registry_fetch_timeout = std::chrono::minutes(1);
  io::Duration registry_store_timeout = std::chrono::seconds(20);
  io::Duration agent_ping_timeout = std::chrono::seconds(15);
  int max_agent_ping_timeouts = 5;
  io::Duration agent_reregister_timeout = std::chrono::minutes(10);
  // A percentage of the agents that a new leader finds in the registry.
  double recovery_agent_removal_limit = 50;
  // Both limit the rate at which agents are marked unreachable. The first
  // applies only if a framework would receive TASK_LOST, the second to all
  // agents.
  std::optional<RateLimit> agent_removal_rate_limit;
  std::optional<RateLimit> agent_unreachable_rate_limit;
  // These control when unreachable and gone agents are pruned from the
  // registry.
  io::Duration registry_gc_interval = std::chrono::minutes(15);
  io::Duration registry_max_agent_age = std::chrono::weeks(520);
  size_t registry_max_agent_count = 102400;
  io::Duration allocation_interval = std::chrono::seconds(1);
  std::optional<io::Duration> offer_timeout;
  size_t max_completed_frameworks = 50;
  size_t max_completed_tasks_per_framework = 1000;
  bool root_submissions = true;
  // The weights of roles, used as long as the registry has none.
  std::map<std::string, double> weights;

  // The given or default value of each flag, in Mesos' text form, for /flags.
  std::map<std::string, std::string> flags;
  std::string log_file;  // Served as /master/log, unless it is empty.

  // The protocol versions, as in log::LogOptions. They also apply to agents.
  wire::Versions protocol;
  // Observes the replicated log. It outlives the master and may be null.
  log::LogObserver* log_observer = nullptr;
  // Observes the registry. It outlives the master and may be null.
  registry::RegistryObserver* registry_observer = nullptr;
  // The disk space that the log preallocates, as in log::LogOptions. Zero
  // selects the log's defaults.
  uint64_t log_segment_bytes = 0;
  uint64_t log_reserve_bytes = 0;

  // The host names of `masters`, as in election::MasterLocation::names.
  std::vector<election::NamedMaster> master_names;
  // A file of host names, one on each line, which is read again periodically.
  // Only those agents are offered. Empty: all agents are.
  std::string whitelist;
  // --registry=in_memory: the disk, empty at the start, that holds a log with
  // this master as its only member. Outlives the master; null otherwise.
  io::Disk* in_memory_disk = nullptr;

  // The fault domain of this master; both empty if it has none.
  std::string region;
  std::string zone;
  bool require_agent_domain = false;
  // An offer holds at least all of one of these, in thousandths by resource
  // name. If the list is empty, any amount is offered.
  std::vector<std::map<std::string, int64_t>> min_allocatable_resources = {
      {{"cpus", 10}}, {{"mem", 32000}}};

  size_t max_operator_event_stream_subscribers = 1000;
  bool publish_per_framework_metrics = true;
  // How much of a large response is produced in one turn of the event loop, and
  // the pause between turns.
  size_t read_slice_bytes = 512 << 10;
  io::Duration read_slice_pause{};
  // For the system/* metrics; outlives the master; may be null.
  const io::System* system = nullptr;
  // The files of the web UI; outlives the master. Null serves none.
  const web::Bundle* web_ui = nullptr;
  // Lets a master without logins pass requests on to Marathon and Chronos.
  bool relay_without_logins = false;
  // Credentials and ACLs. Null allows everything.
  std::shared_ptr<const auth::Config> security;
  v0::Options v0;
  // The least growth of the log between two snapshots of the registry, and the
  // size of a snapshot's parts.
  size_t registry_snapshot_bytes = 4 << 20;
  // --join_files. Null if hosts cannot join with a token.
  std::shared_ptr<const JoinSettings> joining;
  // --ssl_ca_file, which a Git follower trusts unless there is `joining`.
  std::shared_ptr<const auth::Source> authorities = nullptr;

  struct ClusterNetwork {
    std::string range;  // "10.200.0.0/14". Empty: there is no such network.
    int port = 4799;    // The port for VXLAN. WireGuard uses the next port.
    // The MTU between hosts. 0 selects the MTU of each host's interface.
    int mtu = 0;
    std::optional<bool> encrypted = std::nullopt;
    // Keeps teams from the cloud's metadata service.
    bool blocks_metadata = true;
  };
  ClusterNetwork network;

  // Calls webhooks. Without it, none can be added.
  std::shared_ptr<const problems::Sender> webhook_sender;

  // Stores the images of projects with a `build`. Without it, none are stored.
  std::function<std::shared_ptr<RegistryProgram>(io::Environment&)>
      image_registry;
  // How long a built image stays after Marathon has last named it.
  io::Duration image_retention = std::chrono::hours(1);

  // The ports of other logs on this host, by name, which decide between two
  // histories together with the registry's. With `joining`, those of Marathon
  // and Chronos do anyway.
  std::map<std::string, uint16_t> other_logs = {};

  bool zk_fast_failover = true;  // See election::CrashWatch.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_OPTIONS_H_
