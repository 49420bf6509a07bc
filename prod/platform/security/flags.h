// The flags for authentication, authorization and the audit log.
//
//   prod::SecurityFlags security(prod::SecurityFlags::kMaster);
//   security.AddTo(&flags);
//   prod::LoadFlags(argc, argv, &flags);
//   auto config = security.ToConfig({.has_peers = ...});

#ifndef QUORATE_PROD_PLATFORM_SECURITY_FLAGS_H_
#define QUORATE_PROD_PLATFORM_SECURITY_FLAGS_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/security/auth/config.h"
#include "io/network.h"

namespace quorate::flags {
class FlagSet;
}

namespace quorate::prod {

class SecurityFlags {
 public:
  enum Role { kMaster, kAgent, kFramework };

  // What the program's other flags say.
  struct Facts {
    bool has_peers = false;  // The program's replicated log has other members.
    std::string principal = {};  // --mesos_authentication_principal
    // An agent without --jwt_secret_key keeps a key of its own here.
    std::string work_dir = {};
    bool dry_run = false;  // Creates no files.
  };

  explicit SecurityFlags(Role role) : role_(role) {}

  // This object must outlive `flags`.
  void AddTo(flags::FlagSet* flags);

  // Reads and checks the files. Errors name the flag to change.
  absl::StatusOr<std::shared_ptr<const auth::Config>> ToConfig(
      const Facts& facts) const;

  // Says what a valid configuration leaves unprotected on the port `bind`.
  void AddWarnings(const auth::Config& config, const io::Endpoint& bind,
                   bool has_tls, std::vector<std::string>* warnings) const;

 private:
  using Text = std::optional<std::string>;

  void AddDaemonFlags(flags::FlagSet* flags);
  void AddMasterFlags(flags::FlagSet* flags);
  void AddAgentFlags(flags::FlagSet* flags);
  void AddFrameworkFlags(flags::FlagSet* flags);
  void AddReplicaFlags(flags::FlagSet* flags);
  absl::Status ReadFrameworkSecret(const Facts& facts,
                                   auth::Config* config) const;
  absl::Status CheckComplete(const Facts& facts,
                             const auth::Config& config) const;

  const Role role_;
  Text credentials_, acls_, credential_, replica_credential_;
  Text secrets_key_, rights_;
  Text token_key_, secret_, secret_file_, audit_log_, allowed_origins_;
  Text trusted_networks_;
  bool http_readonly_ = false;
  bool http_readwrite_ = false;
  bool http_frameworks_ = false;
  bool frameworks_ = false;
  bool executors_ = false;
  bool agents_ = false;
  bool mesos_authentication_ = false;
  std::optional<bool> replicas_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_SECURITY_FLAGS_H_
