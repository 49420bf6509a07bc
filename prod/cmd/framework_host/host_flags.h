// Turns the flags that Marathon and Chronos share into FrameworkHostOptions.

#ifndef QUORATE_PROD_CMD_FRAMEWORK_HOST_HOST_FLAGS_H_
#define QUORATE_PROD_CMD_FRAMEWORK_HOST_HOST_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/flags/flags.h"
#include "core/framework/host/framework_host.h"
#include "prod/cmd/framework_host/framework_main.h"
#include "prod/options/common.h"

namespace quorate::prod {

class FrameworkHostFlags {
 public:
  // Adds the flags to `flags`, which must not outlive this object.
  FrameworkHostFlags(FrameworkProgram program, flags::FlagSet* flags);

  // After the flags are loaded. Errors name the flag to change.
  absl::StatusOr<framework_host::FrameworkHostOptions> ForInstance() const;
  // For `backup` and `restore`, which need neither a master nor the peers.
  absl::StatusOr<framework_host::FrameworkHostOptions> ForTool() const;

  const options::LoggingFlags& logging() const { return logging_; }

 private:
  void AddAddressFlags(flags::FlagSet* flags);
  void AddStoreFlags(flags::FlagSet* flags);
  absl::StatusOr<std::optional<election::ZooKeeperUrl>> GivenZooKeeper() const;
  absl::StatusOr<store::StoreOptions> Store() const;
  absl::Status AdvertiseHostname(
      framework_host::FrameworkHostOptions* options) const;
  absl::Status ResolvePeers(
      framework_host::FrameworkHostOptions* options) const;

  const FrameworkProgram program_;
  std::optional<std::string> master_;
  std::optional<std::string> hostname_;
  std::string http_address_ = "0.0.0.0";
  uint16_t http_port_;
  std::optional<std::string> zk_;  // Or --zk_hosts.
  std::string zk_path_;
  uint32_t zk_session_timeout_ms_ = 10000;
  bool zk_fast_failover_ = true;
  std::optional<std::string> former_masters_path_;
  std::optional<std::string> work_dir_;
  std::optional<std::string> peers_;
  bool peers_follow_port_ = false;  // The cluster gives one port to all.
  options::MembershipFlag membership_;
  options::LoggingFlags logging_;
};

// Rewrites "--name value" as "--name=value", as the original frameworks' users
// write it. The flags in `booleans` and "--no-..." take no value.
std::vector<std::string> JoinFlagValues(
    const std::vector<std::string>& arguments,
    const std::vector<std::string>& booleans);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_FRAMEWORK_HOST_HOST_FLAGS_H_
