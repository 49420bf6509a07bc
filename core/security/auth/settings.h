// The credentials and ACLs that are in force now.
//
// A changed file is read again within kReloadInterval. A new text takes effect
// when two reads in a row have returned it, so that a half-written file is not
// used. If a file becomes unreadable or invalid, its last valid content stays
// in force and the error is logged.

#ifndef QUORATE_CORE_SECURITY_AUTH_SETTINGS_H_
#define QUORATE_CORE_SECURITY_AUTH_SETTINGS_H_

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/security/auth/acls.h"
#include "core/security/auth/config.h"
#include "core/security/auth/credentials.h"
#include "io/environment.h"

namespace quorate::auth {

inline constexpr io::Duration kReloadInterval = std::chrono::seconds(1);

// Blocks. Reads at most one byte more than the parsers accept.
absl::StatusOr<std::string> ReadSettingFile(io::Disk& disk,
                                            const std::string& path);

class Settings {
 public:
  // `config` outlives the object.
  explicit Settings(const Config& config);

  // Adds a setting that its owner parses and keeps. `apply` changes nothing if
  // it fails. Call this before Load; `source` outlives the object.
  using Apply = std::function<absl::Status(absl::string_view text)>;
  void Add(const char* name, const Source& source, Apply apply);

  // Applies `extend` to the ACLs of the file, now and after each reload. It
  // replaces the function of an earlier call.
  void ExtendAcls(std::function<void(Acls&)> extend);
  // Does the same for the credentials.
  void ExtendCredentials(std::function<void(CredentialStore&)> extend);
  // See Acls::AddAdministrators.
  void SetAdministrators(std::set<std::string> principals);

  // Parses the texts in the configuration. The error names the setting.
  absl::Status Load();
  // Begins to read the files again. `environment` outlives the object.
  void Watch(io::Environment& environment, std::function<void()> on_change);

  const Config& config() const { return config_; }
  CredentialStore& credentials() { return credentials_; }
  const CredentialStore& credentials_of_file() const {
    return credentials_of_file_;
  }
  // Null if there are none.
  const std::shared_ptr<const Acls>& acls() const { return acls_; }
  const std::optional<crypto::Credential>& credential() const {
    return credential_;
  }
  const std::optional<crypto::Credential>& replica_credential() const {
    return replica_credential_;
  }
  CredentialStore& replicas() { return replicas_; }

 private:
  struct File {
    const char* name;
    const Source& source;
    Apply apply;
    // The results of the last read and of the last one that was acted on.
    absl::StatusOr<std::string> read;
    absl::StatusOr<std::string> handled;
  };

  absl::Status SetCredentials(absl::string_view text);
  absl::Status SetAcls(absl::string_view text);
  absl::Status SetCredential(absl::string_view text);
  absl::Status SetReplicaCredential(absl::string_view text);
  void ReadLater();
  void Read();
  // Returns whether a setting changed.
  bool OnRead(File& file, absl::StatusOr<std::string> text);

  const Config& config_;
  std::vector<File> files_;
  CredentialStore credentials_;
  CredentialStore credentials_of_file_;
  std::function<void(CredentialStore&)> extend_credentials_;
  std::set<std::string> administrators_;
  std::shared_ptr<const Acls> acls_;
  std::optional<Acls> acls_of_file_;
  std::function<void(Acls&)> extend_acls_;
  std::optional<crypto::Credential> credential_;
  std::optional<crypto::Credential> replica_credential_;
  CredentialStore replicas_;

  io::Environment* environment_ = nullptr;
  std::function<void()> on_change_;
  io::Timer timer_;
  // Last, so that it waits for a read before the other members are destroyed.
  std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_SETTINGS_H_
