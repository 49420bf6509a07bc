#include "core/master/accounts/registry_accounts.h"

#include <chrono>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/registry/records.h"
#include "core/security/rights/accounts/merge.h"

namespace quorate::master {

rights::Accounts ReadAccounts(const registry::RegistryState& state) {
  return registry::ReadRecord<rights::Accounts>(state, kAccountsKey)
      .value_or(rights::Accounts());
}

void RegistryAccounts::Start(const std::string& work_dir) {
  if (!view_.settings().config().credentials) return;
  view_.Start(work_dir);
  if (!work_dir.empty()) root_login_.Open(work_dir + "/root_login.json");
  RefreshSoon();
}

void RegistryAccounts::RefreshSoon() {
  if (!view_.settings().config().credentials) return;
  if (std::exchange(refresh_due_, true)) return;
  timer_ = clock_.RunAfter(std::chrono::milliseconds(500), [this] {
    refresh_due_ = false;
    Refresh();
  });
}

void RegistryAccounts::Refresh() {
  const auto& table = registrar_.state().network();
  const auto found = table.find(kAccountsKey);
  const std::string none;
  const std::string& record = found == table.end() ? none : found->second;
  auth::Settings& settings = view_.settings();
  std::vector<std::string> secrets;
  if (const auto& own = settings.replica_credential())
    secrets = settings.replicas().ClearSecrets(own->principal);
  if (record_ == record && secrets == replica_secrets_) return;
  rights::Accounts accounts = ReadAccounts(registrar_.state());
  // A master that is reading its log passes through old states. One that can
  // check tokens has caught up, and its older state is that of a backup.
  if (accounts.revision() < view_.stored().revision() && !tokens_.Find("").ok())
    return RefreshSoon();
  record_ = record;
  replica_secrets_ = std::move(secrets);
  AddRoot(accounts);
  view_.Set(accounts.SerializeAsString());
}

void RegistryAccounts::AddRoot(rights::Accounts& accounts) {
  const rights::StoredUser* first =
      rights::FindNamed(accounts.users(), rights::kFirstAdministrator);
  if (first == nullptr || replica_secrets_.empty() ||
      !(first->removed() || first->has_password())) {
    return root_login_.Write("");
  }
  const auto derive = [](const std::string& secret) {
    return absl::BytesToHexString(crypto::HmacSha256(secret, kRootPrincipal));
  };
  rights::StoredUser& root =
      rights::FindOrAddNamed(*accounts.mutable_users(), kRootPrincipal);
  root.set_right("administer");
  for (const std::string& secret : replica_secrets_) {
    root.mutable_password()->add_hashes(
        crypto::VerifierText(crypto::MakeVerifier(
            derive(secret), crypto::Sha256(kRootPrincipal).substr(0, 16))));
  }
  root_login_.Write(absl::StrCat(R"({"principal": ")", kRootPrincipal,
                                 R"(", "secret": ")",
                                 derive(replica_secrets_.front()), "\"}\n"));
}

}  // namespace quorate::master
