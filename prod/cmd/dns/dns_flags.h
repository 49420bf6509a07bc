// The flags of marathon-dns.

#ifndef QUORATE_PROD_CMD_DNS_DNS_FLAGS_H_
#define QUORATE_PROD_CMD_DNS_DNS_FLAGS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/flags/flags.h"
#include "core/network/dns/settings.h"
#include "io/environment.h"
#include "prod/cmd/bridge/flags.h"

namespace quorate::prod {

// The accessors require that the flags have been loaded.
class DnsFlags {
 public:
  void AddTo(flags::FlagSet* flags);

  const bridge::Flags& bridge() const { return bridge_; }
  // Reads /etc/resolv.conf unless --forwarders is set.
  absl::StatusOr<dns::Settings> settings(io::Environment& environment) const;
  const std::string& work_dir() const { return work_dir_; }
  const std::string& program() const { return program_; }

 private:
  void AddListenerFlags(flags::FlagSet* flags);

  bridge::Flags bridge_;
  // Debian's unbound.service has 127.0.0.1, and systemd-resolved 127.0.0.53.
  std::string bind_addresses_ = "127.0.1.53";
  std::string allowed_networks_ = "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16";
  std::optional<std::string> forwarders_;
  std::string work_dir_;
  std::string program_ = "unbound";
  dns::Settings settings_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_DNS_DNS_FLAGS_H_
