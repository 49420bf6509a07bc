#include "core/security/auth/settings.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/security/auth/strict_json.h"
#include "io/status_macros.h"

namespace quorate::auth {

absl::StatusOr<std::string> ReadSettingFile(io::Disk& disk,
                                            const std::string& path) {
  ASSIGN_OR_RETURN(const auto file, disk.Open(path, io::Disk::Mode::kRead));
  ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  std::string text;
  RETURN_IF_ERROR(
      file->ReadAt(0, std::min<uint64_t>(size, kMaxFileBytes + 1), &text));
  return text;
}

Settings::Settings(const Config& config) : config_(config) {
  const auto add = [this](const char* name, const std::optional<Source>& source,
                          auto apply) {
    if (source) Add(name, *source, std::bind_front(apply, this));
  };
  add("the credentials", config.credentials, &Settings::SetCredentials);
  add("the ACLs", config.acls, &Settings::SetAcls);
  add("the credential", config.credential, &Settings::SetCredential);
  add("the replica credential", config.replica_credential,
      &Settings::SetReplicaCredential);
}

void Settings::Add(const char* name, const Source& source, Apply apply) {
  files_.push_back({name, source, std::move(apply), source.text, source.text});
}

absl::Status Settings::Load() {
  for (const File& file : files_) {
    const absl::Status status = file.apply(file.source.text);
    if (status.ok()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "cannot use ", file.name, file.source.path.empty() ? "" : " in ",
        file.source.path, ": ", status.message()));
  }
  return absl::OkStatus();
}

absl::Status Settings::SetCredentials(absl::string_view text) {
  ASSIGN_OR_RETURN(credentials_of_file_, CredentialStore::Parse(text));
  ExtendCredentials(extend_credentials_);
  return absl::OkStatus();
}

void Settings::ExtendCredentials(std::function<void(CredentialStore&)> extend) {
  extend_credentials_ = std::move(extend);
  CredentialStore store = credentials_of_file_;
  if (extend_credentials_) extend_credentials_(store);
  store.KeepVerified(credentials_);
  credentials_ = std::move(store);
}

void Settings::SetAdministrators(std::set<std::string> principals) {
  if (principals == administrators_) return;
  administrators_ = std::move(principals);
  ExtendAcls(extend_acls_);
}

absl::Status Settings::SetAcls(absl::string_view text) {
  ASSIGN_OR_RETURN(acls_of_file_, Acls::Parse(text));
  ExtendAcls(extend_acls_);
  return absl::OkStatus();
}

void Settings::ExtendAcls(std::function<void(Acls&)> extend) {
  extend_acls_ = std::move(extend);
  if (!acls_of_file_) return;
  Acls acls = *acls_of_file_;
  if (extend_acls_) extend_acls_(acls);
  acls.AddAdministrators(administrators_);
  acls_ = std::make_shared<const Acls>(std::move(acls));
}

absl::Status Settings::SetCredential(absl::string_view text) {
  const absl::StatusOr<crypto::Credential> credential =
      config_.credential_may_be_token ? ParseLogin(text)
      : config_.principal.empty()     ? ParseCredential(text)
                                      : ParseSecret(config_.principal, text);
  if (credential.ok()) credential_ = *credential;
  return credential.status();
}

absl::Status Settings::SetReplicaCredential(absl::string_view text) {
  ASSIGN_OR_RETURN(const auto credentials, ParseCredentials(text));
  ASSIGN_OR_RETURN(CredentialStore store, CredentialStore::Parse(text));
  replica_credential_ = credentials.front();
  replicas_ = std::move(store);
  return absl::OkStatus();
}

void Settings::Watch(io::Environment& environment,
                     std::function<void()> on_change) {
  if (std::ranges::all_of(
          files_, [](const File& file) { return file.source.path.empty(); })) {
    return;
  }
  environment_ = &environment;
  on_change_ = std::move(on_change);
  work_queue_ = environment.NewWorkQueue("credentials");
  ReadLater();
}

void Settings::ReadLater() {
  timer_ = environment_->clock().RunAfter(kReloadInterval, [this] { Read(); });
}

void Settings::Read() {
  const auto texts =
      std::make_shared<std::vector<absl::StatusOr<std::string>>>();
  const auto read = [this, texts] {
    for (const File& file : files_) {
      const Source& source = file.source;
      texts->push_back(
          source.path.empty()
              ? source.text
              : ReadSettingFile(environment_->disk(), source.path));
    }
  };
  const auto done = [this, texts] {
    ReadLater();
    bool changed = false;
    for (size_t i = 0; i < files_.size(); ++i) {
      changed |= OnRead(files_[i], std::move((*texts)[i]));
    }
    if (changed) on_change_();
  };
  std::vector<std::string> paths;
  for (const File& file : files_) {
    // A new text needs its second read, and an error can pass by itself.
    if (!file.read.ok() || file.read != file.handled)
      return work_queue_->Run(read, done);
    if (!file.source.path.empty()) paths.push_back(file.source.path);
  }
  work_queue_->RunAfterChange(paths, read, done);
}

bool Settings::OnRead(File& file, absl::StatusOr<std::string> text) {
  const bool stable = file.read == text;
  file.read = std::move(text);
  if (!stable || file.handled == file.read) return false;
  file.handled = file.read;
  const absl::Status status =
      file.read.ok() ? file.apply(*file.read) : file.read.status();
  if (status.ok()) {
    LOG(INFO) << "reloaded " << file.name << " from " << file.source.path;
  } else {
    LOG(ERROR) << "cannot reload " << file.name << " from " << file.source.path
               << "; keeping the previous content: " << status.message();
  }
  return status.ok();
}

}  // namespace quorate::auth
