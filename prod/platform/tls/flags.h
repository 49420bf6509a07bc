// The --ssl_* flags, which are also Mesos' LIBPROCESS_SSL_* variables.
//
//   prod::TlsFlags tls(prod::TlsFlags::kMaster);
//   tls.AddTo(&flags);
//   prod::LoadFlags(argc, argv, &flags);  // Also checks the files.
//   prod::Environment environment(&loop, {.tls = tls.Options()});

#ifndef QUORATE_PROD_PLATFORM_TLS_FLAGS_H_
#define QUORATE_PROD_PLATFORM_TLS_FLAGS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "prod/platform/tls/options.h"

namespace quorate::flags {
class FlagSet;
}  // namespace quorate::flags

namespace quorate::prod {

class TlsFlags {
 public:
  using Variables = std::map<std::string, std::string>;

  // kFramework adds the keystore flags of Marathon and Chronos.
  enum Role { kClient, kMaster, kAgent, kFramework };

  explicit TlsFlags(Role role) : role_(role) {}

  // This object must outlive `flags`.
  void AddTo(flags::FlagSet* flags);

  TlsOptions Options() const;
  // For --check_config: appends a warning if a certificate expires soon.
  std::vector<std::string> WithExpiryWarning(
      std::vector<std::string> warnings) const;
  // Also passes executors the path at which the agent publishes its
  // certificate.
  TlsOptions AgentOptions(const std::string& work_dir, uint16_t port,
                          std::optional<Variables>* executor_variables) const;

 private:
  void AddFiles(flags::FlagSet* flags);
  void AddProtocol(flags::FlagSet* flags);
  void AddServer(flags::FlagSet* flags);
  void AddKeystore(flags::FlagSet* flags);
  absl::Status CheckEnabled() const;
  absl::Status CheckKeystore() const;

  const Role role_;
  TlsOptions values_;
  std::optional<std::string> cert_file_, key_file_, ca_file_, ca_dir_;
  std::optional<std::string> ciphers_, curves_;
  std::optional<std::string> keystore_, password_, truststore_, https_address_;
  std::optional<uint16_t> https_port_;
  bool disable_http_ = false;
};

// The settings of a program that has no such flags, from its variables.
absl::StatusOr<TlsOptions> TlsOptionsFromEnvironment();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_TLS_FLAGS_H_
