#include "core/agent/images/kept_roots.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/base/crypto/secret.h"
#include "core/protocol/launch_spec/service.pb.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr char kIdentityFile[] = "/identity";
constexpr char kEndFile[] = "/ended";
constexpr io::Duration kRootRetention = std::chrono::hours(7 * 24);
constexpr uint64_t kAmpleFreeBytes = uint64_t{2} << 30;

std::string IdentityPart(const std::string& first, const std::string& second) {
  return absl::BytesToHexString(crypto::Sha256(crypto::Sha256(first) + second));
}

}  // namespace

std::string RootIdentityOf(const ContainerConfig& config,
                           const std::vector<std::string>& layers) {
  if (!config.service || config.service->replica().empty()) return "";
  return absl::StrCat(
      IdentityPart(config.environment.at("MESOS_FRAMEWORK_ID"),
                   config.service->replica()),
      " ",
      IdentityPart(config.service->definition(), absl::StrJoin(layers, ":")));
}

std::string KeptRoots::PlaceOf(const std::string& identity) const {
  return absl::StrCat(kept_, "/", identity.substr(0, identity.find(' ')));
}

absl::StatusOr<std::string> KeptRoots::FindTwin(const std::string& bundle,
                                                const std::string& identity) {
  ASSIGN_OR_RETURN(const auto ids, disk_.List(bundles_));
  for (const std::string& id : ids) {
    std::string other = absl::StrCat(bundles_, "/", id);
    ASSIGN_OR_RETURN(const auto found,
                     ReadIfPresent(disk_, other + kIdentityFile));
    if (other != bundle && found == identity) return other;
  }
  return "";
}

bool KeptRoots::IsDiskShort() {
  const io::InodeCounts inodes =
      disk_.Inodes(bundles_).value_or(io::InodeCounts());
  return inodes.free < inodes.total / 20 ||
         disk_.FreeBytes(bundles_).value_or(0) <
             std::min(kAmpleFreeBytes,
                      disk_.TotalBytes(bundles_).value_or(0) / 10);
}

// The identity goes first, so that nothing inherits half of the files.
absl::Status KeptRoots::Discard(const std::string& bundle) {
  RETURN_IF_ERROR(RemoveIfPresent(disk_, bundle + kIdentityFile));
  return RemoveIfPresent(disk_, bundle);
}

absl::Status KeptRoots::Mount(io::Images& images,
                              const std::vector<std::string>& layers,
                              const std::string& bundle,
                              const std::string& identity) {
  const std::string place = PlaceOf(identity);
  ASSIGN_OR_RETURN(const auto kept,
                   ReadIfPresent(disk_, place + kIdentityFile));
  ASSIGN_OR_RETURN(const auto twin, FindTwin(bundle, identity));
  const bool in_use = !twin.empty();
  RETURN_IF_ERROR(images.MountLastingRoot(
      layers, bundle, !in_use && kept == identity ? place : twin, in_use));
  RETURN_IF_ERROR(disk_.WriteFileDurably(bundle + kIdentityFile, identity));
  RETURN_IF_ERROR(disk_.SyncDirectory(bundles_));
  return Discard(place);
}

absl::Status KeptRoots::Keep(const std::string& bundle) {
  const auto identity = ReadIfPresent(disk_, bundle + kIdentityFile);
  if (!identity.ok() || identity->empty()) return identity.status();
  ASSIGN_OR_RETURN(const auto twin, FindTwin(bundle, *identity));
  if (!twin.empty() || IsDiskShort())
    return disk_.Remove(bundle + kIdentityFile);
  RETURN_IF_ERROR(WriteFile(disk_, bundle + kEndFile, ""));
  RETURN_IF_ERROR(disk_.MakeDirectories(kept_));
  RETURN_IF_ERROR(Discard(PlaceOf(*identity)));
  return disk_.Rename(bundle, PlaceOf(*identity));
}

absl::StatusOr<bool> KeptRoots::RemoveExpired(io::WallTime now) {
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(disk_, kept_));
  bool any = false;
  for (const std::string& name : names) {
    const auto end = disk_.Stat(PlaceOf(name) + kEndFile);
    if (end.ok() && now - end->modified < kRootRetention && !IsDiskShort()) {
      any = true;
    } else {
      RETURN_IF_ERROR(Discard(PlaceOf(name)));
    }
  }
  return any;
}

}  // namespace quorate::agent
