// One change to the stored users and teams, with all of its checks. It does no
// I/O. After an error the object must be discarded.

#ifndef QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_EDIT_H_
#define QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_EDIT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/json/value.h"
#include "core/security/auth/credentials.h"
#include "core/security/rights/accounts/accounts.pb.h"

namespace quorate::master {

class AccountEdit {
 public:
  // Both include the names that were removed.
  static constexpr int kMaxUsers = 2000;
  static constexpr int kMaxTeams = 500;
  static constexpr size_t kMaxBytes = 768 << 10;
  static constexpr size_t kMaxNameBytes = 64;

  using Password = rights::StoredUser::Password;

  // `logins` and `rights` are the content of the files, and outlive the edit.
  AccountEdit(rights::Accounts accounts, const auth::CredentialStore& logins,
              const json::Value& rights)
      : accounts_(std::move(accounts)), logins_(logins), rights_(rights) {}

  // `body` may have the keys "right" and "teams".
  absl::Status SetUser(const std::string& name, bool creates,
                       const json::Value& body,
                       const std::optional<Password>& password);
  // `body` has keys of a team in --rights. "KEY+" and "KEY-" edit its list.
  absl::Status SetTeam(const std::string& name, bool creates,
                       const json::Value& body);
  // With `reverts`, only what is stored goes, and the files decide again.
  absl::Status RemoveUser(const std::string& name, bool reverts);
  absl::Status RemoveTeam(const std::string& name, bool reverts);

  // Checks the result as a whole, and gives it the next revision.
  absl::Status Finish();

  bool HasUser(const std::string& name) const;
  // Null if there is no such team.
  json::Value Team(const std::string& name) const;
  const rights::Accounts& accounts() const { return accounts_; }
  // What was changed, without any secret.
  std::string Summary() const;

 private:
  absl::Status SetRights(rights::StoredUser& user, const json::Value& body);
  void EraseMemberships(const std::string& team);

  rights::Accounts accounts_;
  const auth::CredentialStore& logins_;
  const json::Value& rights_;
  std::vector<std::string> changes_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_EDIT_H_
