// The routes that list and change users and teams, on the leading master.

#ifndef QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_ROUTES_H_
#define QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_ROUTES_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/master/accounts/account_edit.h"
#include "core/master/accounts/login_checks.h"
#include "core/master/accounts/registry_accounts.h"
#include "core/master/accounts/requests.h"

namespace quorate::master {

class AccountRoutes {
 public:
  static constexpr size_t kMinPasswordBytes = 8;
  // This many changes may wait for a hash, which is made off the event loop.
  static constexpr int kMaxHashing = 8;

  // All arguments outlive this object.
  AccountRoutes(Context& context, Dispatch& dispatch, Agents& agents,
                RegistryAccounts& accounts);

  // This master has begun to lead.
  void Start();
  // Call this on the leader when the registry or a file of logins has changed.
  void SweepSoon();

 private:
  using Token = registry::Registry::Token;

  struct PasswordWork;

  absl::Status ChangeUser(AccountRequest& request);
  absl::Status StoreUser(AccountRequest& request, const PasswordWork& work);
  absl::Status ChangeTeam(AccountRequest& request);
  AccountEdit NewEdit() const;
  void Store(AccountRequest& request, const std::string& subject,
             const AccountEdit& edit, const http::Response& answer);
  // A later write is durable only if these are.
  absl::Status RevokeTokens(const std::function<bool(const Token&)>& ends);
  void Sweep();

  Context& context_;
  RegistryAccounts& accounts_;
  rights::Accounts latest_;  // It includes the changes that are not durable.
  std::vector<std::string> swept_logins_;  // Sorted.
  LoginChecks login_checks_;
  bool sweep_due_ = false;
  io::Timer sweep_;
  int hashing_ = 0;
  std::unique_ptr<io::WorkQueue> hashes_;  // Created on first use.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_ROUTES_H_
