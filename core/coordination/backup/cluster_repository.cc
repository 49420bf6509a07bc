#include "core/coordination/backup/cluster_repository.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/backup/location.h"
#include "core/coordination/store/backup_file.h"
#include "core/protocol/problems/second_copy.h"
#include "io/status_macros.h"

namespace quorate::backup {
namespace {

using Snapshot = Restic::Snapshot;

constexpr char kMakerTag[] = "of";
// Its cluster has made all earlier snapshots that lack kMakerTag. This saves
// reading them again for each backup.
constexpr char kHeirTag[] = "heir";
// The generation of the masters' log, which each restore raises.
constexpr char kCopyTag[] = "copy";
constexpr char kFirstCopy[] = "0";
// It grows with each backup, whatever the clocks say.
constexpr char kOrderTag[] = "order";
constexpr char kPeriodTag[] = "period";
constexpr char kSpanTag[] = "span";
constexpr char kExtraTag[] = "extra";
constexpr char kSpareTag[] = "spare";
constexpr char kDamageTag[] = "damage";
constexpr char kLacksImageTag[] = "lacks-image";
// List adds it to a spare whose cause was not recorded. It is never stored.
constexpr char kUnknownCauseTag[] = "unknown-cause";

constexpr size_t kClusterNameBytes = 8;
constexpr int64_t kMaxSpareBackups = 20;
// Each check reads this fraction of a repository that has images.
constexpr int64_t kChecksOfImages = 16;

std::optional<int64_t> NumberIn(const Snapshot& snapshot, const char* tag) {
  const auto found = snapshot.tags.find(tag);
  int64_t number = 0;
  if (found == snapshot.tags.end() || !absl::SimpleAtoi(found->second, &number))
    return std::nullopt;
  return number;
}

std::string TextIn(const Snapshot& snapshot, const char* tag,
                   const char* otherwise = "") {
  return snapshot.tags.contains(tag) ? snapshot.tags.at(tag) : otherwise;
}

int64_t OrderOf(const Snapshot& snapshot) {
  return NumberIn(snapshot, kOrderTag).value_or(0);
}

Retained RetainedOf(const Snapshot& snapshot, bool is_own) {
  return {snapshot.tags.contains(kSpareTag) ? Kind::kSpare : Kind::kRegular,
          {.is_extra = snapshot.tags.contains(kExtraTag)},
          NumberIn(snapshot, kPeriodTag),
          is_own,
          TextIn(snapshot, kCopyTag, kFirstCopy),
          NumberIn(snapshot, kSpanTag)};
}

// Null if there is none.
const char* DoubtAbout(const Snapshot& snapshot) {
  const Restic::Tags& tags = snapshot.tags;
  if (tags.contains(kDamageTag)) return "the repository had failed its check";
  if (tags.contains(kLacksImageTag)) return "it lacks a built image";
  if (tags.contains(kUnknownCauseTag))
    return "it was late, lacks a built image, or met a damaged repository";
  return tags.contains(kSpareTag) ? "it was late, or the clock was wrong"
                                  : nullptr;
}

absl::StatusOr<store::State> KeysOfMasters(absl::string_view bytes) {
  ASSIGN_OR_RETURN(Parts parts, DecodeCluster(bytes));
  return store::DecodeBackup(kMastersPart, parts[kMastersPart]);
}

absl::StatusOr<std::string> CopyOfBackup(absl::string_view bytes) {
  ASSIGN_OR_RETURN(store::State keys, KeysOfMasters(bytes));
  return keys.try_emplace("generation", kFirstCopy).first->second;
}

std::string UnreadableWarning(const Snapshot& snapshot,
                              const absl::Status& error) {
  return absl::StrCat("warning: the backup ", snapshot.id,
                      " cannot be read: ", error.message());
}

// Releases before 3.5 wrote no kCopyTag. The file of such a snapshot is read
// only if it follows a tagged one of its cluster, since it can otherwise be no
// rival's. If it is unreadable, the snapshot stays without the tag.
void AddMissingCopies(const Restic& restic,
                      const std::function<void(absl::string_view)>& note,
                      std::vector<Snapshot>& latest_first) {
  std::set<std::string> tagged_clusters;
  for (Snapshot& each : std::views::reverse(latest_first)) {
    const std::string cluster = TextIn(each, kMakerTag);
    if (each.tags.contains(kCopyTag)) {
      tagged_clusters.insert(cluster);
      continue;
    }
    absl::StatusOr<std::string> copy = kFirstCopy;
    if (tagged_clusters.contains(cluster)) {
      copy = restic.Read(each.id);
      if (copy.ok()) copy = CopyOfBackup(*copy);
    }
    if (copy.ok()) {
      each.tags[kCopyTag] = *copy;
    } else {
      note(UnreadableWarning(each, copy.status()));
    }
  }
}

}  // namespace

absl::StatusOr<std::string> ClusterOfBackup(absl::string_view bytes) {
  ASSIGN_OR_RETURN(store::State keys, KeysOfMasters(bytes));
  if (keys["cluster_id"].empty())
    return absl::DataLossError("the backup of the masters is incomplete");
  return absl::BytesToHexString(
      keys["cluster_id"].substr(0, kClusterNameBytes));
}

absl::Status ClusterRepository::List() {
  ASSIGN_OR_RETURN(snapshots_, restic_.List());
  std::ranges::stable_sort(snapshots_, std::greater(), OrderOf);
  // Release 3.3 recorded neither the cluster nor why a backup is a spare.
  for (Snapshot& each : snapshots_) {
    if (each.tags.contains(kSpareTag) && !each.tags.contains(kMakerTag))
      each.tags[kUnknownCauseTag];
  }
  return absl::OkStatus();
}

// Follows List, and adds the tags that only the files of earlier releases'
// snapshots can supply. The repository itself keeps its tags.
void ClusterRepository::ReadUnnamed() {
  const Snapshot* heir = nullptr;
  for (Snapshot& each : snapshots_) {
    if (each.tags.contains(kHeirTag)) heir = &each;
    if (each.tags.contains(kMakerTag)) continue;
    if (heir != nullptr && OrderOf(*heir) > OrderOf(each))
      unnamed_.try_emplace(each.id, ClusterOf(*heir));
    if (!unnamed_.contains(each.id)) {
      const absl::StatusOr<std::string> bytes = restic_.Read(each.id);
      const auto cluster =
          bytes.ok() ? ClusterOfBackup(*bytes) : bytes.status();
      unnamed_[each.id] = cluster.value_or("");
      if (!cluster.ok()) note_(UnreadableWarning(each, cluster.status()));
    }
    each.tags[kMakerTag] = unnamed_.at(each.id);
  }
  AddMissingCopies(restic_, note_, snapshots_);
}

std::string ClusterRepository::ClusterOf(const Snapshot& snapshot) const {
  return TextIn(snapshot, kMakerTag);
}

Rivals ClusterRepository::RivalsOf(const Snapshot& own) const {
  std::vector<std::string> copies;
  std::vector<size_t> indexes;
  for (size_t i = 0; i < snapshots_.size(); ++i) {
    const Snapshot& each = snapshots_[i];
    if (ClusterOf(each) != ClusterOf(own) || !each.tags.contains(kCopyTag))
      continue;
    copies.push_back(each.tags.at(kCopyTag));
    indexes.push_back(i);
  }
  Rivals rivals = Rivals::Of(TextIn(own, kCopyTag), copies);
  for (const size_t i : std::exchange(rivals.backups, {}))
    rivals.backups.insert(indexes[i]);
  return rivals;
}

// A part that has failed is read again, since no spare backup is counted.
absl::Status ClusterRepository::CheckNextPart(
    const std::string& cluster) const {
  int64_t parts = 1, last = 0;
  for (const Snapshot& each : snapshots_) {
    if (each.tags.contains(kImagesTag)) parts = kChecksOfImages;
    if (!each.tags.contains(kSpareTag) && ClusterOf(each) == cluster)
      last = std::max(last, OrderOf(each));
  }
  return restic_.Check(last % parts + 1, parts);
}

absl::StatusOr<ClusterRepository::Soundness> ClusterRepository::Add(
    const Addition& addition) {
  ASSIGN_OR_RETURN(const std::string cluster, ClusterOfBackup(addition.bytes));
  ASSIGN_OR_RETURN(const std::string copy, CopyOfBackup(addition.bytes));
  RETURN_IF_ERROR(restic_.RemoveStaleLocks());
  RETURN_IF_ERROR(List());
  ReadUnnamed();
  const int64_t order = snapshots_.empty() ? 1 : OrderOf(snapshots_[0]) + 1;
  Restic::Tags tags = {{kMakerTag, cluster},
                       {kCopyTag, copy},
                       {kOrderTag, absl::StrCat(order)},
                       {kHeirTag, ""}};
  std::string parent;
  bool is_shared = false;
  for (const Snapshot& each : snapshots_) {
    if (ClusterOf(each) == cluster) {
      if (parent.empty()) parent = each.id;
      continue;
    }
    is_shared |= !ClusterOf(each).empty();
    if (unnamed_.contains(each.id)) tags.erase(kHeirTag);
  }
  if (unnamed_.empty()) tags.erase(kHeirTag);
  if (is_shared) note_(absl::StrCat("warning: ", kSharedLocation));
  const absl::Status check = CheckNextPart(cluster);
  if (!check.ok()) {
    note_(check.message());
    tags[kDamageTag];
  }
  if (!check.ok() || addition.as.kind == Kind::kSpare) {
    tags[kSpareTag];
  } else if (addition.as.line.is_extra) {
    tags[kExtraTag];
  }
  if (addition.lacks_image) tags[kLacksImageTag];
  if (addition.as.period) tags[kPeriodTag] = absl::StrCat(*addition.as.period);
  if (addition.as.span) tags[kSpanTag] = absl::StrCat(*addition.as.span);
  RETURN_IF_ERROR(restic_.Upload(addition.bytes, tags, parent));
  RETURN_IF_ERROR(ReadBack(cluster, copy, tags.contains(kExtraTag)));
  return check.ok() ? Soundness::kSound : Soundness::kDamaged;
}

absl::Status ClusterRepository::Resume(const std::string& cluster) {
  RETURN_IF_ERROR(restic_.RemoveStaleLocks());
  return ReadBack(cluster, "", /*is_extra=*/false);
}

absl::Status ClusterRepository::ReadBack(const std::string& cluster,
                                         const std::string& copy,
                                         bool is_extra) {
  RETURN_IF_ERROR(List());
  ReadUnnamed();
  for (made_ = 0; made_ < snapshots_.size(); ++made_) {
    const Snapshot& each = snapshots_[made_];
    if (ClusterOf(each) != cluster ||
        each.tags.contains(kExtraTag) != is_extra ||
        (!copy.empty() && TextIn(each, kCopyTag) != copy))
      continue;
    rivals_ = RivalsOf(each);
    if (has_rival())
      note_(absl::StrCat("warning: ", problems::kSecondCopy, "; ",
                         problems::kSecondCopyRemedy));
    return restic_.Read(each.id).status();
  }
  return absl::DataLossError("the repository lacks the last backup");
}

absl::Status ClusterRepository::RemoveDisplaced(Retention retention) {
  const Snapshot& made = snapshots_.at(made_);
  if (made.tags.contains(kSpareTag))
    retention.keep = std::min(retention.keep, kMaxSpareBackups);
  std::vector<Retained> earlier;
  for (size_t i = made_ + 1; i < snapshots_.size(); ++i) {
    const Snapshot& each = snapshots_[i];
    earlier.push_back(RetainedOf(each, ClusterOf(each) == ClusterOf(made) &&
                                           !rivals_.backups.contains(i)));
  }
  std::vector<std::string> ids;
  for (const size_t i :
       Displaced(RetainedOf(made, true), earlier, rivals_.Limit(retention)))
    ids.push_back(snapshots_[made_ + 1 + i].id);
  if (ids.empty()) return absl::OkStatus();
  absl::Status removed =
      restic_.Forget(ids, /*prunes=*/!made.tags.contains(kDamageTag));
  if (!absl::IsPermissionDenied(removed)) return removed;
  note_(absl::StrCat("warning: ", kRefusesDeletions));
  return absl::OkStatus();
}

std::string ClusterRepository::Listing() const {
  std::string text;
  for (const Snapshot& each : snapshots_) {
    absl::StrAppend(&text, "\n  ", each.id, "  ", each.time);
    if (!ClusterOf(each).empty())
      absl::StrAppend(&text, "  cluster ", ClusterOf(each));
    if (each.tags.contains(kCopyTag) && each.tags.at(kCopyTag) != kFirstCopy)
      absl::StrAppend(&text, "  restored copy ", each.tags.at(kCopyTag));
    if (const char* doubt = DoubtAbout(each))
      absl::StrAppend(&text, "  (", doubt, ")");
  }
  return text.empty() ? " none" : text;
}

absl::StatusOr<Snapshot> ClusterRepository::Choose(const std::string& id) {
  RETURN_IF_ERROR(List());
  auto chosen = std::ranges::find(snapshots_, id, &Snapshot::id);
  if (id == "latest") {
    ReadUnnamed();
    std::set<std::string> clusters;
    for (const Snapshot& each : snapshots_) clusters.insert(ClusterOf(each));
    clusters.erase("");
    if (clusters.size() > 1) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the repository has backups of ", clusters.size(),
          " clusters, and the latest may be that of a new, empty one; add "
          "--backup=ID with the latest from before the loss:",
          Listing()));
    }
    chosen = snapshots_.begin();
    if (chosen != snapshots_.end() && RivalsOf(*chosen).one_runs) {
      return absl::FailedPreconditionError(absl::StrCat(
          "two copies of the cluster have written to the repository side by "
          "side; add --backup=ID with the latest of the one that was in use:",
          Listing()));
    }
  }
  if (chosen == snapshots_.end()) {
    return absl::NotFoundError(
        "the repository has no such backup of the cluster; for --backup, it "
        "has:" +
        Listing());
  }
  note_(
      absl::StrCat("restoring the backup ", chosen->id, " of ", chosen->time));
  if (const char* doubt = DoubtAbout(*chosen)) {
    std::string text =
        absl::StrCat("warning: this backup is doubtful: ", doubt);
    const auto good = std::find_if(chosen, snapshots_.end(), [&](auto& each) {
      return !DoubtAbout(each) && ClusterOf(each) == ClusterOf(*chosen);
    });
    if (good != snapshots_.end()) {
      absl::StrAppend(&text, "; --backup=", good->id, " takes the good one of ",
                      good->time);
    }
    note_(text);
  }
  return *chosen;
}

}  // namespace quorate::backup
