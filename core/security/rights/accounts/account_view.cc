#include "core/security/rights/accounts/account_view.h"

#include <glog/logging.h>

#include <chrono>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/crypto/password.h"
#include "core/base/json/copy.h"
#include "core/security/auth/strict_json.h"
#include "core/security/rights/accounts/merge.h"
#include "core/security/rights/rules.h"
#include "io/status_macros.h"

namespace quorate::rights {
namespace {

constexpr size_t kChecksumBytes = 32;
constexpr io::Duration kWriteRetry = std::chrono::seconds(5);

// This server's file may differ from the one that the leading master checked a
// change against. The change must still take effect, since it may revoke a
// right, so the file's conflicting teams give way.
json::Value MergeWhatFits(const json::Value& file, const Accounts& accounts) {
  json::Value::Object teams;
  const auto merge = [&] {
    json::Value::Object part = file.members();
    part["teams"] = json::Value(teams);
    return MergeRights(json::Value(std::move(part)), accounts);
  };
  for (const auto& [name, team] : file["teams"].members()) {
    teams[name] = team;
    const absl::Status fits = Rules::From(merge()).status();
    if (fits.ok()) continue;
    LOG(ERROR) << "the team " << name << " of --rights is not in force, "
               << "because it conflicts with a stored one: " << fits.message();
    teams.erase(name);
  }
  return merge();
}

}  // namespace

const std::string& KeptFile::Open(std::string path) {
  path_ = std::move(path);
  const absl::StatusOr<std::string> read = environment_.disk().ReadFile(path_);
  LOG_IF(ERROR, !read.ok() && !absl::IsNotFound(read.status()))
      << "cannot read " << path_ << ": " << read.status().message();
  return content_ = read.value_or("");
}

void KeptFile::Write(std::string content) {
  if (path_.empty() || content == content_) return;
  content_ = std::move(content);
  Flush();
}

void KeptFile::Flush() {
  if (queue_ == nullptr) queue_ = environment_.NewWorkQueue("accounts");
  const auto status = std::make_shared<absl::Status>();
  queue_->Run(
      [this, status, content = content_] {
        *status = environment_.disk().WriteFileDurably(path_, content);
      },
      [this, status] {
        if (status->ok()) return;
        LOG(ERROR) << "cannot write " << path_ << ": " << status->message();
        retry_ =
            environment_.clock().RunAfter(kWriteRetry, [this] { Flush(); });
      });
}

void AccountView::AddRights(const auth::Source& source, Apply apply) {
  apply_ = std::move(apply);
  security_.guard().AcceptFollowers();
  settings().Add("the rights", source,
                 std::bind_front(&AccountView::SetFile, this));
}

void AccountView::Start(const std::string& work_dir) {
  if (work_dir.empty() || !security_.config().credentials) return;
  const std::string copy = copy_.Open(work_dir + "/accounts");
  if (copy.size() < kChecksumBytes) return;
  const std::string bytes = copy.substr(kChecksumBytes);
  if (copy.starts_with(crypto::Sha256(bytes))) return Set(bytes);
  LOG(ERROR) << work_dir << "/accounts is damaged, so only the files of "
             << "credentials and rights apply until a master leads";
}

void AccountView::Set(const std::string& bytes) {
  if (bytes == stored_.SerializeAsString()) return;
  Accounts accounts;
  if (!accounts.ParseFromString(bytes)) {
    LOG(ERROR) << "the master has sent a malformed list of users";
    return;
  }
  stored_ = std::move(accounts);
  copy_.Write(crypto::Sha256(bytes) + bytes);
  const absl::Status applied = ApplyRights();
  LOG_IF(ERROR, !applied.ok())
      << "cannot apply the stored rights: " << applied.message();
  settings().ExtendCredentials(std::bind_front(&AccountView::AddUsers, this));
  security_.guard().OnSettingsChanged();
}

absl::Status AccountView::SetFile(absl::string_view text) {
  RETURN_IF_ERROR(Rules::Parse(text).status());
  json::Value earlier =
      std::exchange(file_, auth::ParseStrictJson(text).value());
  absl::Status applied = ApplyRights();
  if (!applied.ok()) file_ = std::move(earlier);
  return applied;
}

absl::Status AccountView::ApplyRights() {
  if (apply_ != nullptr) {
    json::Value merged = MergeRights(file_, stored_);
    absl::StatusOr<Rules> rules = Rules::From(merged);
    if (!rules.ok()) {
      merged = MergeWhatFits(file_, stored_);
      rules = Rules::From(merged);
    }
    RETURN_IF_ERROR(rules.status());
    std::string text = json::ToText(merged);
    // New rules end all streams, which a new password must not do.
    if (text == merged_text_) return absl::OkStatus();
    rules_ = std::make_shared<const Rules>(*std::move(rules));
    apply_(rules_);
    merged_text_ = std::move(text);
    merged_ = std::move(merged);
  }
  settings().SetAdministrators(Administrators());
  return absl::OkStatus();
}

// The ACLs alone decide for the first administrator, so that removing one of
// its rules has an effect.
std::set<std::string> AccountView::Administrators() const {
  if (rules_ == nullptr)
    return {stored_.administrators().begin(), stored_.administrators().end()};
  std::set<std::string> names;
  for (const auto& [name, grants] : rules_->by_principal) {
    if (grants.overall == Right::kAdminister && name != kFirstAdministrator)
      names.insert(name);
  }
  return names;
}

// On a server without rights, a login may be all that is needed, so it gains
// only administrators.
void AccountView::AddUsers(auth::CredentialStore& store) const {
  const std::set<std::string> administrators = Administrators();
  for (const StoredUser& user : stored_.users()) {
    const std::string& name = user.name();
    if (user.removed()) store.Remove(name);
    if (!user.has_password() || (rules_ == nullptr && !store.Has(name) &&
                                 !administrators.contains(name))) {
      continue;
    }
    std::vector<crypto::Verifier> verifiers;
    for (const std::string& hash : user.password().hashes()) {
      const absl::StatusOr<crypto::Verifier> verifier =
          crypto::ParsePasswordHash(hash);
      LOG_IF(ERROR, !verifier.ok()) << "cannot use the password of " << name;
      if (verifier.ok()) verifiers.push_back(*verifier);
    }
    store.Set(name, verifiers);
  }
}

Accounts AccountView::ForOthers() const {
  Accounts accounts = stored_;
  for (const std::string& name : Administrators())
    accounts.add_administrators(name);
  return accounts;
}

}  // namespace quorate::rights
