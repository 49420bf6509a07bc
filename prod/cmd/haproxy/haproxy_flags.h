// The flags of marathon-haproxy.

#ifndef QUORATE_PROD_CMD_HAPROXY_HAPROXY_FLAGS_H_
#define QUORATE_PROD_CMD_HAPROXY_HAPROXY_FLAGS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/flags/flags.h"
#include "core/network/haproxy/config.h"
#include "core/network/haproxy/settings.h"
#include "core/security/auth/config.h"
#include "prod/cmd/bridge/flags.h"

namespace quorate::prod {

// The accessors require that the flags have been loaded.
class HaproxyFlags {
 public:
  void AddTo(flags::FlagSet* flags);

  const bridge::Flags& bridge() const { return bridge_; }
  const bridge::Flags& old_cluster() const { return old_cluster_; }
  std::vector<MarathonUrl> marathons() const { return bridge_.marathons(); }
  // Its `credential` is --marathon_credentials.
  absl::StatusOr<auth::Config> security() const { return bridge_.security(); }
  std::string name() const;
  std::string ca_file() const { return bridge_.ca_file(); }
  haproxy::Settings settings() const;
  haproxy::ClientSettings clients(const std::string& saved_config) const;
  const std::string& program() const { return program_; }
  const std::string& work_dir() const { return work_dir_; }

 private:
  void AddMarathonFlags(flags::FlagSet* flags);
  void AddListenerFlags(flags::FlagSet* flags);
  void AddReportingFlags(flags::FlagSet* flags);

  bridge::Flags bridge_;
  bridge::Flags old_cluster_;
  std::optional<std::string> name_;
  std::string groups_ = "external";
  std::optional<std::string> certificates_;
  std::optional<std::string> trusted_proxies_;
  std::optional<std::string> edge_proxies_;
  std::optional<bool> ipv6_;
  std::string program_ = "haproxy";
  std::string work_dir_;
  haproxy::Settings settings_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_HAPROXY_HAPROXY_FLAGS_H_
