// Keeps the users and teams of a master, leading or not, equal to those of its
// registry.
//
// Root on a master's host uses the password of "admin" from a file. Once a
// command has changed or removed that password, root logs in as kRootPrincipal
// with WORK_DIR/root_login.json. Its secret is derived from the replicas'
// credential, whose holder can rewrite the registry anyway.

#ifndef QUORATE_CORE_MASTER_ACCOUNTS_REGISTRY_ACCOUNTS_H_
#define QUORATE_CORE_MASTER_ACCOUNTS_REGISTRY_ACCOUNTS_H_

#include <optional>
#include <string>
#include <vector>

#include "core/coordination/registry/registrar.h"
#include "core/security/auth/access_token.h"
#include "core/security/rights/accounts/account_view.h"
#include "io/environment.h"

namespace quorate::master {

inline constexpr char kAccountsKey[] = "account/all";
inline constexpr char kRootPrincipal[] = "root@master";

rights::Accounts ReadAccounts(const registry::RegistryState& state);

class RegistryAccounts {
 public:
  // All arguments outlive this object.
  RegistryAccounts(io::Environment& environment, rights::AccountView& view,
                   const registry::Registrar& registrar,
                   const auth::TokenSource& tokens)
      : clock_(environment.clock()),
        view_(view),
        registrar_(registrar),
        tokens_(tokens),
        root_login_(environment) {}

  void Start(const std::string& work_dir);
  // Cheap if nothing has changed.
  void Refresh();
  // Call this when the registry or a file of logins has changed.
  void RefreshSoon();

 private:
  void AddRoot(rights::Accounts& accounts);

  io::Clock& clock_;
  rights::AccountView& view_;
  const registry::Registrar& registrar_;
  const auth::TokenSource& tokens_;
  // The view was last set from these two.
  std::optional<std::string> record_;
  std::vector<std::string> replica_secrets_;
  rights::KeptFile root_login_;
  bool refresh_due_ = false;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ACCOUNTS_REGISTRY_ACCOUNTS_H_
