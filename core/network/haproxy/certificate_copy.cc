#include "core/network/haproxy/certificate_copy.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"
#include "core/network/haproxy/port_request.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/client/decode.h"
#include "io/status_macros.h"

namespace quorate::haproxy {
namespace {

constexpr char kBundleFile[] = "/bundle.json";

// The names and the thumbprint go into paths and into the configuration.
bool IsWellFormed(const answers::CertificateBundle& bundle) {
  const auto is_base64url = [](char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  };
  return std::ranges::all_of(bundle.thumbprint(), is_base64url) &&
         std::ranges::all_of(bundle.names(), IsCertifiable) &&
         std::ranges::all_of(bundle.certificates(), [](const auto& each) {
           return IsCertifiable(each.key());
         });
}

absl::Status WriteIfChanged(io::Disk& disk, const std::string& path,
                            const std::string& text) {
  const absl::StatusOr<std::string> old = disk.ReadFile(path);
  return old.ok() && *old == text ? absl::OkStatus()
                                  : disk.WriteFileDurably(path, text);
}

// Blocks. After a crash at any point, each file that crt-list names exists.
absl::StatusOr<PublicCertificates> WriteBundle(io::Disk& disk,
                                               const std::string& directory,
                                               const std::string& text) {
  const auto bundle = client::DecodeText<answers::CertificateBundle>(text);
  RETURN_IF_ERROR(bundle.status());
  if (!IsWellFormed(*bundle)) {
    return absl::InternalError("Marathon has sent a malformed name");
  }
  PublicCertificates result{
      .digest = absl::BytesToHexString(crypto::Sha256(text)),
      .thumbprint = bundle->thumbprint(),
      .challenged = {bundle->names().begin(), bundle->names().end()},
      .directory = directory};
  RETURN_IF_ERROR(disk.MakeDirectories(directory));
  RETURN_IF_ERROR(
      disk.SyncDirectory(directory.substr(0, directory.rfind('/') + 1)));
  const auto certificates = answers::ToMap(bundle->certificates());
  for (const auto& [name, pem] : certificates) {
    RETURN_IF_ERROR(
        WriteIfChanged(disk, absl::StrCat(directory, "/", name, ".pem"), pem));
  }
  const auto files = disk.List(directory);
  RETURN_IF_ERROR(files.status());
  std::string list;
  std::vector<std::string> unused;
  for (const std::string& file : *files) {
    if (!file.ends_with(".pem")) continue;
    const std::string name(absl::StripSuffix(file, ".pem"));
    // A Marathon that was restored from a backup may lack a certificate.
    if (certificates.contains(name) || result.challenged.contains(name)) {
      result.issued.insert(name);
      absl::StrAppend(&list, file, "\n");
    } else {
      unused.push_back(absl::StrCat(directory, "/", file));
    }
  }
  RETURN_IF_ERROR(WriteIfChanged(disk, directory + "/crt-list", list));
  for (const std::string& path : unused) RETURN_IF_ERROR(disk.Remove(path));
  RETURN_IF_ERROR(WriteIfChanged(disk, directory + kBundleFile, text));
  return result;
}

}  // namespace

CertificateCopy::CertificateCopy(io::Environment& environment,
                                 std::string directory, OnChange on_change)
    : environment_(environment),
      directory_(std::move(directory)),
      on_change_(std::move(on_change)),
      work_queue_(environment.NewWorkQueue("certificates")) {
  io::Disk& disk = environment.disk();
  const auto saved = disk.ReadFile(directory_ + kBundleFile);
  if (absl::IsNotFound(saved.status())) return;
  Report(saved.ok() ? WriteBundle(disk, directory_, *saved) : saved.status());
}

void CertificateCopy::Update(discovery::Watcher& watcher) {
  const std::string& digest = watcher.info().certificates;
  if (busy_ || digest.empty() || (digest == current_.digest && error_.ok())) {
    return;
  }
  busy_ = true;
  UpdateAfter(kRetryPause, watcher);
  watcher.Get(
      "/v2/quorate/certificates/bundle",
      [this, &watcher](int status, std::string body) {
        if (status == 200) return Store(watcher, std::move(body));
        Report(absl::UnavailableError(
            status == 403 ? "Marathon refuses them; list this load balancer's "
                            "principal under \"fetch_keys\" in --rights"
                          : absl::StrCat("Marathon answered ", status)));
      });
}

void CertificateCopy::Store(discovery::Watcher& watcher, std::string bundle) {
  const auto result = std::make_shared<absl::StatusOr<PublicCertificates>>();
  busy_ = true;
  retry_.Cancel();
  work_queue_->Run(
      [this, result, bundle = std::move(bundle)] {
        *result = WriteBundle(environment_.disk(), directory_, bundle);
      },
      [this, result, &watcher] {
        // The bundle may be newer than the digest that the watcher has seen.
        UpdateAfter(
            result->ok() ? discovery::Watcher::kProbeInterval : kRetryPause,
            watcher);
        Report(*result);
      });
}

void CertificateCopy::UpdateAfter(io::Duration pause,
                                  discovery::Watcher& watcher) {
  retry_ = environment_.clock().RunAfter(pause, [this, &watcher] {
    busy_ = false;
    Update(watcher);
  });
}

void CertificateCopy::Report(const absl::StatusOr<PublicCertificates>& result) {
  if (result.ok()) current_ = *result;
  LOG_IF(WARNING, !result.ok() && result.status() != error_)
      << "cannot update the certificates: " << result.status().message();
  error_ = result.status();
  on_change_(current_, std::string(error_.message()));
}

}  // namespace quorate::haproxy
