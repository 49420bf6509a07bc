// The routes that list and change users and teams, on the leading master.

#ifndef QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_ROUTES_H_
#define QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_ROUTES_H_

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/master/accounts/account_edit.h"
#include "core/master/accounts/registry_accounts.h"
#include "core/master/accounts/requests.h"

namespace quorate::master {

class AccountRoutes {
 public:
  static constexpr size_t kMinPasswordBytes = 8;
  // A chosen password is hashed on the event loop, for about 30 ms.
  static constexpr int kMaxHashesPerSecond = 10;

  // All arguments outlive this object.
  AccountRoutes(Context& context, Dispatch& dispatch,
                RegistryAccounts& accounts);

  // This master has begun to lead.
  void Start();

 private:
  using Token = registry::Registry::Token;

  absl::Status ChangeUser(AccountRequest& request);
  absl::Status ChangeTeam(AccountRequest& request);
  absl::Status AuthorizeUserChange(const AccountRequest& request);
  // Sets `generated` if the request asks for a random password.
  absl::StatusOr<std::optional<AccountEdit::Password>> ReadPassword(
      const json::Value& body, std::string& generated);
  absl::Status AdmitHash();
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
  io::Instant hashes_since_;
  int hashes_ = 0;
  io::Timer sweep_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_ROUTES_H_
