#ifndef QUORATE_PROD_CMD_CHRONOS_CHRONOS_FLAGS_H_
#define QUORATE_PROD_CMD_CHRONOS_CHRONOS_FLAGS_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "core/chronos/job/options.h"
#include "core/flags/flags.h"

namespace quorate::prod {

// The flags that Chronos does not share with Marathon. Their names and units
// are those of the original.
class ChronosFlags {
 public:
  // This object must outlive the loading of `flags`.
  void AddTo(flags::FlagSet& flags);

  // After the flags have been loaded.
  chronos::ChronosOptions ToOptions() const;

 private:
  void AddJobFlags(flags::FlagSet& flags);
  void AddMesosFlags(flags::FlagSet& flags);

  chronos::ChronosOptions options_;
  std::optional<uint32_t> task_epsilon_seconds_;
  uint32_t failure_retry_ms_ = 60000;
  uint32_t unreachable_timeout_seconds_ = 600;
  uint32_t failover_timeout_seconds_ = static_cast<uint32_t>(
      options_.mesos.failover_timeout / std::chrono::seconds(1));
  uint32_t reconciliation_interval_seconds_ = 600;
  uint32_t decline_offer_duration_ms_ = 5000;
  std::optional<std::string> notification_url_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_CHRONOS_CHRONOS_FLAGS_H_
