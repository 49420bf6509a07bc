// The flags of `marathon` beyond those of every highly available framework.

#ifndef QUORATE_PROD_CMD_MARATHON_MARATHON_FLAGS_H_
#define QUORATE_PROD_CMD_MARATHON_MARATHON_FLAGS_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "core/flags/flags.h"
#include "core/marathon/marathon.h"

namespace quorate::prod {

class MarathonFlags {
 public:
  // This object must outlive `flags`.
  void AddTo(flags::FlagSet* flags);

  // Call after the flags are loaded. Leaves EngineOptions::tls_network null.
  marathon::MarathonOptions Options() const;
  // The options for a Marathon with --rights.
  marathon::MarathonOptions OptionsWithTeams() const;

 private:
  void AddFrameworkFlags(flags::FlagSet* flags);
  void AddDefinitionFlags(flags::FlagSet* flags);
  void AddLaunchFlags(flags::FlagSet* flags);
  void AddLimitFlags(flags::FlagSet* flags);

  // Flags that have the type of their option are stored here directly.
  marathon::MarathonOptions options_;
  std::optional<std::string> default_accepted_resource_roles_;
  std::optional<std::string> enable_features_;
  std::optional<std::string> shared_paths_;
  std::string gpu_scheduling_behavior_ = "restricted";
  std::optional<std::string> mesos_user_;
  std::optional<size_t> max_running_deployments_;

  // Marathon's durations are plain numbers, mostly of milliseconds.
  int64_t failover_timeout_seconds_ =
      options_.engine.failover_timeout / std::chrono::seconds(1);
  int64_t draining_seconds_ = 300;
  int64_t volume_retention_seconds_ = 604'800;
  int64_t decline_offer_duration_ms_ = 120'000;
  int64_t min_revive_offers_interval_ms_ = 0;
  int64_t task_launch_timeout_ms_ = 300'000;
  int64_t reconciliation_interval_ms_ = 600'000;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MARATHON_MARATHON_FLAGS_H_
