// Authentication, authorization and auditing for one process.
//
//   auth::Security security(environment, options.security, options.hostname);
//   absl::Status started = security.Start();   // before the port is opened

#ifndef QUORATE_CORE_SECURITY_AUTH_SECURITY_H_
#define QUORATE_CORE_SECURITY_AUTH_SECURITY_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/protocol/link/authenticator.h"
#include "core/security/auth/audit_log.h"
#include "core/security/auth/config.h"
#include "core/security/auth/http_guard.h"
#include "core/security/auth/settings.h"
#include "io/environment.h"

namespace quorate::auth {

// Links between replicas use Config::replica_credential on both sides. An agent
// presents Config::credential, which the master finds in Config::credentials.
// Links that only ask for the leader are not authenticated.
class LinkPolicy final : public wire::Authenticator {
 public:
  // Both outlive the policy.
  LinkPolicy(Settings& settings, io::Random& random)
      : settings_(settings), random_(random) {}

  std::optional<crypto::Credential> Own(wire::Purpose purpose) override;
  bool Checks(wire::Purpose purpose) override;
  std::vector<crypto::Verifier> Verifiers(
      wire::Purpose purpose, const std::string& principal) override;
  std::string SaltKey() override;
  bool Required(wire::Purpose purpose) override;
  io::Random& random() override { return random_; }

 private:
  Settings& settings_;
  io::Random& random_;
  std::string salt_key_;  // Chosen on first use.
};

class Security {
 public:
  // `environment` outlives the object. A null `config` requires nothing of
  // callers, but cross-site changes are still refused and changes audited.
  Security(io::Environment& environment, std::shared_ptr<const Config> config,
           std::string hostname);

  // Parses the settings and begins to watch their files.
  absl::Status Start();
  // `on_reload` runs after a change to a watched file has changed the settings.
  void WatchSettings(std::function<void()> on_reload) {
    on_reload_ = std::move(on_reload);
  }

  const Config& config() const { return *config_; }
  Settings& settings() { return settings_; }
  AuditLog& audit() { return *audit_; }
  // For a responder, which may outlive this object.
  std::weak_ptr<AuditLog> shared_audit() { return audit_; }
  HttpGuard& guard() { return guard_; }
  wire::Authenticator* links() { return &links_; }

  // The Authorization header for Config::credential as it is now, or empty.
  std::string Authorization() const;

 private:
  io::Environment& environment_;
  const std::shared_ptr<const Config> config_;
  Settings settings_;
  // Responders, which may outlive this object, hold weak references.
  const std::shared_ptr<AuditLog> audit_;
  HttpGuard guard_;
  LinkPolicy links_;
  std::function<void()> on_reload_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_SECURITY_H_
