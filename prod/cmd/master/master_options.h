// mesos-master's flags.

#ifndef QUORATE_PROD_CMD_MASTER_MASTER_OPTIONS_H_
#define QUORATE_PROD_CMD_MASTER_MASTER_OPTIONS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/flags/flags.h"
#include "core/master/master.h"
#include "prod/cmd/master/offers/offer_flags.h"
#include "prod/options/common.h"
#include "prod/platform/security/flags.h"

namespace quorate::options {

struct MasterFlags {
  AddressFlags address;
  LoggingFlags logging;
  std::optional<std::string> masters;
  std::optional<std::string> zk;
  flags::Duration zk_session_timeout = std::chrono::seconds(10);
  bool zk_fast_failover = true;
  std::optional<int32_t> quorum;
  std::string on_lost_leadership = "exit";
  std::optional<std::string> work_dir;
  bool log_auto_initialize = true;
  options::MembershipFlag log_membership;
  bool proxy_to_leader = false;
  bool relay_without_logins = false;
  flags::Duration image_retention = master::MasterOptions().image_retention;
  std::optional<std::string> cluster;
  std::string registry = "replicated_log";
  flags::Duration registry_fetch_timeout = std::chrono::minutes(1);
  flags::Duration registry_store_timeout = std::chrono::seconds(20);
  flags::Duration agent_ping_timeout = std::chrono::seconds(15);
  uint32_t max_agent_ping_timeouts = 5;
  flags::Duration agent_reregister_timeout = std::chrono::minutes(10);
  std::string recovery_agent_removal_limit = "50%";
  std::optional<std::string> agent_removal_rate_limit;
  std::optional<std::string> agent_unreachable_rate_limit;
  flags::Duration registry_gc_interval = std::chrono::minutes(15);
  flags::Duration registry_max_agent_age =
      master::MasterOptions().registry_max_agent_age;
  uint64_t registry_max_agent_count = 102400;
  flags::Duration allocation_interval = std::chrono::seconds(1);
  std::optional<flags::Duration> offer_timeout;
  uint32_t max_completed_frameworks = 50;
  uint32_t max_completed_tasks_per_framework = 1000;
  bool root_submissions = true;
  std::optional<std::string> weights;
  std::optional<std::string> whitelist;
  std::optional<std::string> join_files;
  uint32_t max_operator_event_stream_subscribers = 1000;
  bool publish_per_framework_metrics = true;
  OfferFlags offers;
  prod::SecurityFlags security{prod::SecurityFlags::kMaster};

  void AddTo(flags::FlagSet* flags);
  master::MasterOptions::ClusterNetwork network;

 private:
  void AddRegistryTo(flags::FlagSet* flags);
  void AddTimingTo(flags::FlagSet* flags);
  void AddLimitsTo(flags::FlagSet* flags);
};

flags::Program MasterProgram();

// Refuses flags that contradict each other. Resolves names.
absl::StatusOr<master::MasterOptions> ToMasterOptions(
    const MasterFlags& values, const flags::FlagSet& flags);

// What the operator should know about a valid configuration.
std::vector<std::string> MasterWarnings(const MasterFlags& values,
                                        const master::MasterOptions& options);

}  // namespace quorate::options

#endif  // QUORATE_PROD_CMD_MASTER_MASTER_OPTIONS_H_
