// Puts the stored users and teams in force on one server: a master, an agent,
// Marathon or Chronos.
//
//   AccountView accounts(environment, security);
//   accounts.AddRights(source, apply);   // if the server has --rights
//   security.Start();
//   accounts.Start(work_dir);
//   accounts.Set(bytes);                 // whenever the masters send them
//
// The server keeps a copy on its disk. After a restart without masters it would
// otherwise accept the removed users and the old passwords of its files.

#ifndef QUORATE_CORE_SECURITY_RIGHTS_ACCOUNTS_ACCOUNT_VIEW_H_
#define QUORATE_CORE_SECURITY_RIGHTS_ACCOUNTS_ACCOUNT_VIEW_H_

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "core/base/json/value.h"
#include "core/security/auth/security.h"
#include "core/security/rights/accounts/accounts.pb.h"
#include "io/environment.h"

namespace quorate::rights {

struct Rules;

// The administrator that the generated ACLs name.
inline constexpr char kFirstAdministrator[] = "admin";

// A file that is replaced in the background, again and again if that fails.
class KeptFile {
 public:
  explicit KeptFile(io::Environment& environment) : environment_(environment) {}

  // Blocks, so it must precede the server's first request. Returns the content,
  // which is empty if there is no file.
  const std::string& Open(std::string path);
  // Does nothing before Open.
  void Write(std::string content);

 private:
  void Flush();

  io::Environment& environment_;
  std::string path_;
  std::string content_;
  io::Timer retry_;
  std::unique_ptr<io::WorkQueue> queue_;
};

class AccountView {
 public:
  // Both arguments outlive the view.
  AccountView(io::Environment& environment, auth::Security& security)
      : security_(security), copy_(environment) {}

  // Calls `apply` whenever the rights change.
  using Apply = std::function<void(std::shared_ptr<const Rules>)>;
  void AddRights(const auth::Source& source, Apply apply);
  // Without a `work_dir`, no copy is kept.
  void Start(const std::string& work_dir);
  // Takes a serialized Accounts.
  void Set(const std::string& bytes);

  auth::Settings& settings() { return security_.settings(); }
  const Accounts& stored() const { return stored_; }
  // These three are null without --rights.
  const json::Value& rights_of_file() const { return file_; }
  const json::Value& rights() const { return merged_; }
  const std::shared_ptr<const Rules>& rules() const { return rules_; }

  // What a master sends to the other servers.
  Accounts ForOthers() const;

 private:
  absl::Status SetFile(absl::string_view text);
  absl::Status ApplyRights();
  std::set<std::string> Administrators() const;
  void AddUsers(auth::CredentialStore& store) const;

  auth::Security& security_;
  Accounts stored_;
  json::Value file_;
  json::Value merged_;
  std::string merged_text_;
  std::shared_ptr<const Rules> rules_;
  Apply apply_;
  KeptFile copy_;
};

}  // namespace quorate::rights

#endif  // QUORATE_CORE_SECURITY_RIGHTS_ACCOUNTS_ACCOUNT_VIEW_H_
