#include "core/security/auth/security.h"

#include <utility>

namespace quorate::auth {

using wire::Purpose;

static_assert(kMaxSecretsPerPrincipal <= wire::kMaxVerifiers);
static_assert(crypto::kDefaultIterations >= wire::kMinIterations);

std::optional<crypto::Credential> LinkPolicy::Own(Purpose purpose) {
  if (purpose == Purpose::kLog) return settings_.replica_credential();
  if (purpose == Purpose::kAgent) return settings_.credential();
  return std::nullopt;
}

bool LinkPolicy::Checks(Purpose purpose) {
  const Config& config = settings_.config();
  return (purpose == Purpose::kLog && config.replica_credential) ||
         (purpose == Purpose::kAgent && config.credentials);
}

std::vector<crypto::Verifier> LinkPolicy::Verifiers(
    Purpose purpose, const std::string& principal) {
  if (!Checks(purpose)) return {};
  return (purpose == Purpose::kLog ? settings_.replicas()
                                   : settings_.credentials())
      .Verifiers(principal, SaltFor(principal));
}

// Like the salts of hashed secrets, those from the key of the stored secrets
// are equal on all masters. A key derived from a password would let anyone test
// guesses of that password.
std::string LinkPolicy::SaltKey() {
  if (salt_key_.empty()) {
    const std::optional<Source>& shared = settings_.config().secrets_key;
    salt_key_ = crypto::HmacSha256(shared ? shared->text : random_.UuidBytes(),
                                   "salts");
  }
  return salt_key_;
}

// An agent with a credential runs tasks only for a master that knows it.
bool LinkPolicy::Required(Purpose purpose) {
  const Config& config = settings_.config();
  return (purpose == Purpose::kLog && config.replicas) ||
         (purpose == Purpose::kAgent && (config.agents || config.credential));
}

Security::Security(io::Environment& environment,
                   std::shared_ptr<const Config> config, std::string hostname)
    : environment_(environment),
      config_(config ? std::move(config) : std::make_shared<const Config>()),
      settings_(*config_),
      audit_(std::make_shared<AuditLog>(environment, config_->audit_log)),
      guard_(environment.clock(), settings_, audit_, std::move(hostname)),
      links_(settings_, environment.random()) {}

absl::Status Security::Start() {
  const absl::Status loaded = settings_.Load();
  if (loaded.ok()) {
    settings_.Watch(environment_, [this] {
      guard_.OnSettingsChanged();
      if (on_reload_) on_reload_();
    });
  }
  return loaded;
}

std::string Security::Authorization() const {
  const std::optional<crypto::Credential>& credential = settings_.credential();
  return credential ? LoginAuthorization(*credential) : "";
}

}  // namespace quorate::auth
