// A master's means to admit hosts: the cluster's certificate authority, the
// files that hosts share, and the verifiers of their agents' links.

#ifndef QUORATE_CORE_MASTER_HOSTS_HOST_AUTHORITY_H_
#define QUORATE_CORE_MASTER_HOSTS_HOST_AUTHORITY_H_

#include <optional>
#include <string>
#include <vector>

#include "core/hosts/files.h"
#include "core/master/state/host_records.h"
#include "core/master/state/options.h"
#include "core/security/auth/security.h"

namespace quorate::master {

class HostAuthority final : public wire::Authenticator {
 public:
  // Create it before Security::Start. All arguments outlive it.
  HostAuthority(const MasterOptions& options, auth::Security& security,
                const registry::Registrar& registrar);

  // Whether this master has --join_files, which the next two require.
  bool enabled() const { return options_.joining != nullptr; }
  const hosts::SharedFiles& shared() const { return shared_; }
  absl::StatusOr<std::string> Certify(const HostRecord& host,
                                      io::WallTime now) const;

  // The certificates, in PEM, with which a client verifies the cluster's
  // servers. If there are none, it uses those of its system.
  const std::string& trusted() const {
    return enabled() ? shared_.authority.certificate : trusted_;
  }

  // The members of the log, sorted.
  std::vector<io::Endpoint> Masters() const;
  bool IsMaster(const std::string& ip) const;
  // Whether the member at `ip` is this master, or has lately answered it.
  bool HearsMaster(const std::string& ip) const;
  // The log's generation, unless this master has no log yet.
  std::optional<uint32_t> Generation() const;

  // After a recovery, former masters may still elect a Marathon or a Chronos
  // among themselves, which would act on an outdated state. This refuses their
  // subscriptions.
  auth::Refusal RefuseFormerMaster(const http::Request& request) const;

  // As Security::links(), which does not know the hosts' principals.
  std::vector<crypto::Verifier> Verifiers(
      wire::Purpose purpose, const std::string& principal) override;
  std::optional<crypto::Credential> Own(wire::Purpose purpose) override {
    return links_.Own(purpose);
  }
  bool Checks(wire::Purpose purpose) override { return links_.Checks(purpose); }
  bool Required(wire::Purpose purpose) override {
    return links_.Required(purpose);
  }
  std::string SaltKey() override { return links_.SaltKey(); }
  io::Random& random() override { return links_.random(); }

 private:
  const MasterOptions& options_;
  wire::Authenticator& links_;
  const registry::Registrar& registrar_;
  hosts::SharedFiles shared_;
  std::string trusted_;
};

inline hosts::Role HostRole(bool master) {
  return master ? hosts::Role::kMaster : hosts::Role::kAgent;
}

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_HOST_AUTHORITY_H_
