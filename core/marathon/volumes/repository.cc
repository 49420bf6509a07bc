#include "core/marathon/volumes/repository.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <initializer_list>
#include <ranges>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/coordination/backup/location.h"
#include "core/coordination/backup/retention.h"
#include "core/definitions/spec/version.h"
#include "core/protocol/client/causes.h"

namespace quorate::marathon {
namespace {

constexpr int64_t kVolumeBytesPerCheck = 256 << 20;
constexpr uint64_t kMaxCheckedParts = 256;  // This is restic's limit.
constexpr int64_t kMaxSuggestedBackups = 20;
constexpr int64_t kSecondsToNoticeLoss = 7 * 24 * 3600;
// restic has these since 0.17. Before that, it exits with 1.
enum ResticExit { kNoRepository = 10, kLockFailed = 11, kWrongPassword = 12 };

bool MentionsAny(absl::string_view text,
                 std::initializer_list<absl::string_view> phrases) {
  return std::ranges::any_of(phrases, [&](absl::string_view phrase) {
    return absl::StrContains(text, phrase);
  });
}

absl::Status DamagedBackup(absl::string_view message) {
  return absl::DataLossError(
      absl::StrCat("the backup is damaged; restore an earlier one with "
                   "--backup=ID, and make new ones in another repository: ",
                   message));
}

// A password may contain '/' and '@', although the URL is then invalid.
absl::string_view PasswordInUrl(absl::string_view url) {
  const size_t scheme = url.find("://");
  if (scheme == url.npos) return "";
  const size_t colon = url.find(':', scheme + 1);
  const size_t at = url.rfind('@');
  if (at == url.npos || colon > at) return "";
  return url.substr(colon + 1, at - colon - 1);
}

using SnapshotTags = std::map<std::string, std::string>;

SnapshotTags ParseSnapshotTags(absl::string_view text) {
  SnapshotTags tags;
  int64_t order = 0;
  for (absl::string_view tag : absl::StrSplit(text, ',')) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(tag, '=');
    tags.insert(parts);
    // A backup may have got its order a second time.
    if (int64_t each = 0;
        parts.first == "order" && absl::SimpleAtoi(parts.second, &each))
      order = std::max(order, each);
  }
  tags["order"] = absl::StrCat(order);
  return tags;
}

bool IsOwnBackup(const StoredBackup& stored,
                 const records::BackupOwner& owner) {
  if (!owner.has_cluster()) return true;
  if (!stored.cluster.empty()) return stored.cluster == owner.cluster();
  return std::ranges::count(owner.own(), stored.id) > 0 ||
         (owner.has_origin() && stored.origin == owner.origin() &&
          std::ranges::count(owner.foreign(), stored.id) == 0);
}

StoredBackup BackupOfSnapshot(SnapshotTags tags,
                              const records::BackupOwner& owner) {
  StoredBackup stored{.id = tags["backup"],
                      .series = tags["series"],
                      .order = TimeOfBackup(tags["backup"]).value_or(0),
                      .live = tags.contains("live"),
                      .origin = tags["origin"],
                      .extra = tags.contains("extra"),
                      .doubtful = tags.contains("doubtful"),
                      .untimely = tags.contains("untimely"),
                      .cluster = tags["cluster"],
                      .copy = tags["copy"],
                      .is_empty = tags.contains("empty")};
  if (int64_t order = 0; absl::SimpleAtoi(tags["order"], &order))
    stored.order = std::max(stored.order, order);
  if (int64_t period = 0; absl::SimpleAtoi(tags["period"], &period))
    stored.period = period;
  if (int64_t span = 0; absl::SimpleAtoi(tags["span"], &span))
    stored.span = span;
  stored.is_own = IsOwnBackup(stored, owner);
  return stored;
}

// An unfinished snapshot of a release before 3.4 names neither a cluster nor an
// origin. It is ours if all complete backups of its series without a cluster
// are, and there is one.
void AdoptOlderSnapshots(const std::vector<const StoredBackup*>& complete,
                         std::map<std::string, StoredBackup>& snapshots) {
  std::map<std::string, std::set<bool>> are_own;  // By series.
  for (const StoredBackup* each : complete) {
    if (each->cluster.empty()) are_own[each->series].insert(each->is_own);
  }
  for (auto& [id, part] : snapshots) {
    if (part.cluster.empty() && are_own[part.series] == std::set{true})
      part.is_own = true;
  }
}

// A doubtful backup is not worth keeping for its origin.
backup::Retained RetainedOfVolume(const StoredBackup& stored, bool is_torn) {
  using enum backup::Kind;
  const backup::Kind timely = is_torn ? kTorn : kRegular;
  const backup::Kind untimely = is_torn ? kTornSpare : kSpare;
  return {stored.untimely ? untimely : timely,
          {stored.extra, stored.doubtful, stored.doubtful ? "" : stored.origin,
           stored.is_empty},
          stored.period,
          stored.is_own,
          stored.copy,
          stored.span};
}

}  // namespace

absl::StatusOr<Repository> Repository::Parse(
    absl::string_view output, const records::BackupOwner& owner) {
  Repository found;
  std::map<IdAndCluster, size_t> sizes;  // Release 3.1 did not record them.
  bool has_end = false;
  for (absl::string_view line : absl::StrSplit(output, '\n')) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (words[0] == "listed") {
      has_end = true;
      if (MentionsAny(line, {"could not load", "gnoring"}))
        found.damage_ = std::string(absl::StripPrefix(line, "listed "));
    }
    if (int64_t age = 0; words.size() >= 3 && words[0] == "lock" &&
                         absl::SimpleAtoi(words[1], &age))
      found.locks_.push_back({age, words[2]});
    if (words.size() != 4 || words[0] != "snapshot") continue;
    SnapshotTags tags = ParseSnapshotTags(words[3]);
    const StoredBackup& part = found.snapshots_[words[1]] =
        BackupOfSnapshot(tags, owner);
    if (!tags.contains("complete") || part.id.empty()) continue;
    const IdAndCluster key(part.id, part.cluster + " " + part.copy);
    StoredBackup& whole = found.backups_.try_emplace(key, part).first->second;
    whole.order = std::max(whole.order, part.order);
    whole.snapshots[tags["volume"]] = words[1];
    whole.torn |= words[2] == "live" && !tags.contains("unchanged");
    if (size_t size = 0; absl::SimpleAtoi(tags["volumes"], &size))
      sizes[key] = size;
  }
  if (!has_end) {
    return client::Because(
        client::kCopyFailedCode,
        absl::AbortedError("the task's list of backups is incomplete; check "
                           "the agent's disk"));
  }
  const bool is_whole =
      absl::StrContains(output, "listing\n") && found.damage_.empty();
  for (const auto& [id, size] : sizes) {
    const auto& snapshots = found.backups_.at(id).snapshots;
    if (snapshots.size() >= size) continue;
    // What is only missing from the listing must not have the rest forgotten.
    for (const auto& [volume, snapshot] : snapshots) {
      if (!is_whole) found.snapshots_.erase(snapshot);
    }
    found.backups_.erase(id);
  }
  found.FindRivals(owner);
  AdoptOlderSnapshots(found.OldestFirst(), found.snapshots_);
  return found;
}

void Repository::FindRivals(const records::BackupOwner& owner) {
  std::map<std::string, std::vector<StoredBackup*>> by_series;
  for (auto& [key, each] : backups_) {
    if (each.is_own) by_series[each.series].push_back(&each);
  }
  for (auto& [series, all] : by_series) {
    std::ranges::stable_sort(all, {}, &StoredBackup::order);
    std::vector<std::string> copies;
    bool has_begun = false;
    for (const StoredBackup* each : all) {
      has_begun |= owner.has_copy() && each->copy == owner.copy();
      // A leader of 3.4 has made or listed it, and names no copy.
      const bool is_untagged =
          has_begun && each->copy.empty() &&
          std::ranges::count(owner.own(), each->id) > 0 &&
          !backups_.contains({each->id, each->cluster + " " + owner.copy()});
      copies.push_back(is_untagged ? owner.copy() : each->copy);
    }
    std::ranges::reverse(all);
    std::ranges::reverse(copies);
    // A copy without backups cannot tell which of two others it continues.
    if (!has_begun) {
      if (backup::Rivals::Of(copies.front(), copies).one_runs)
        contested_.insert(series);
      continue;
    }
    rivals_[series] = backup::Rivals::Of(owner.copy(), copies);
    for (const size_t i : rivals_[series].backups) {
      all[i]->is_own = false;
      all[i]->is_rivals = true;
    }
  }
}

backup::Rivals Repository::RivalsIn(const std::string& series) const {
  return rivals_.contains(series) ? rivals_.at(series) : backup::Rivals();
}

std::vector<const StoredBackup*> Repository::OldestFirst() const {
  std::vector<const StoredBackup*> all;
  all.reserve(backups_.size());
  for (const auto& [id, backup] : backups_) all.push_back(&backup);
  std::ranges::stable_sort(all, {}, &StoredBackup::order);
  return all;
}

absl::Status Repository::AskForCopy(const std::string& series) const {
  std::map<std::string, std::string> latest;  // By copy.
  for (const StoredBackup* each : OldestFirst()) {
    if (each->series != series || !each->is_own) continue;
    latest[each->copy] = absl::StrCat(
        each->id, each->copy.empty()
                      ? " (of the original)"
                      : " (of the restored copy " + each->copy + ")");
  }
  std::string choices;
  for (const auto& [copy, text] : latest) absl::StrAppend(&choices, " ", text);
  return client::Because(
      client::kNoBackupCode,
      absl::FailedPreconditionError(absl::StrCat(
          "two copies of the cluster have backed ", series,
          " up side by side; for --backup, name the latest of the one that was "
          "in use:",
          choices)));
}

absl::StatusOr<StoredBackup> Repository::Find(const std::string& id,
                                              const std::string& series) const {
  const bool latest = id == "latest";
  // The snapshot that cannot be read may be the latest.
  if (latest && !damage_.empty()) return DamagedBackup(damage_);
  if (latest && contested_.contains(series)) return AskForCopy(series);
  std::vector<std::string> others;
  std::vector<const StoredBackup*> all = OldestFirst();
  if (latest) std::ranges::stable_partition(all, &StoredBackup::doubtful);
  std::ranges::stable_partition(all, std::not_fn(&StoredBackup::is_own));
  for (const StoredBackup* each : std::views::reverse(all)) {
    if (latest ? each->series == series : each->id == id) return *each;
    if (std::ssize(others) < kMaxSuggestedBackups) others.push_back(each->id);
  }
  return client::Because(
      client::kNoBackupCode,
      absl::NotFoundError(
          absl::StrCat("the repository has no backup ",
                       latest ? "of " + series : id, "; for --backup, it has: ",
                       others.empty() ? "none" : absl::StrJoin(others, " "))));
}

std::optional<Repository::EarlierData> Repository::DataBefore(
    const StoredBackup& latest) const {
  std::vector<const StoredBackup*> all = OldestFirst();
  std::erase_if(all, [&](const StoredBackup* each) {
    return each->series != latest.series || each->doubtful;
  });
  const auto is_of_cluster = [&](const StoredBackup* each) {
    return latest.is_own ? each->is_own : each->cluster == latest.cluster;
  };
  const std::optional<int64_t> began = TimeOfBackup(latest.origin);
  const bool is_recent = began && TimeOfBackup(latest.id).value_or(0) - *began <
                                      kSecondsToNoticeLoss;
  for (const StoredBackup* each : std::views::reverse(all)) {
    if (!is_of_cluster(each) || each->is_empty) continue;
    if (latest.is_empty) return EarlierData{each->id, true};
    if (each->origin != latest.origin) {
      return EarlierData{each->id,
                         is_recent && latest.origin.ends_with(kEmptiedSuffix)};
    }
  }
  // A cluster whose backups all precede this one's may be its lost predecessor.
  const auto first = std::ranges::find_if(all, is_of_cluster);
  if (!is_recent || first == all.begin() || first == all.end() ||
      !std::all_of(first, all.end(), is_of_cluster))
    return std::nullopt;
  const StoredBackup& last = **std::prev(first);
  if (last.is_empty || last.is_rivals || last.order >= *began)
    return std::nullopt;
  return EarlierData{last.id, true};
}

std::string Repository::DoubtfulAfter(const StoredBackup& good) const {
  std::string id;
  for (const StoredBackup* each : OldestFirst()) {
    if (each->series == good.series && each->is_own && each->doubtful &&
        each->order > good.order)
      id = each->id;
  }
  return id;
}

std::vector<StoredBackup> Repository::LatestOfOthers(
    const std::string& series) const {
  std::vector<const StoredBackup*> all = OldestFirst();
  std::ranges::stable_partition(all, &StoredBackup::doubtful);
  std::set<std::string> clusters;
  std::vector<StoredBackup> found;
  for (const StoredBackup* each : std::views::reverse(all)) {
    if (each->series == series && !each->is_own &&
        clusters.insert(each->cluster).second)
      found.push_back(*each);
  }
  return found;
}

int64_t Repository::LastOrder(const std::string& series) const {
  int64_t last = 0;
  for (const auto& [id, backup] : backups_) {
    if (backup.series == series && (backup.is_own || backup.is_rivals))
      last = std::max(last, backup.order);
  }
  return last;
}

Repository::Selection Repository::Retain(const StoredBackup& made, int keep,
                                         int64_t every) const {
  std::vector<const StoredBackup*> others = OldestFirst();
  std::erase_if(others, [&](const StoredBackup* each) {
    return each->series != made.series || each->snapshots == made.snapshots;
  });
  std::vector<backup::Retained> earlier;
  for (const StoredBackup* each : std::views::reverse(others))
    earlier.push_back(RetainedOfVolume(*each, each->torn));
  // A user who asks for --live accepts torn files in place of whole ones.
  const std::set<size_t> displaced = backup::Displaced(
      RetainedOfVolume(made, made.torn && !made.live), earlier, {keep, every});

  std::set<std::string> forgotten;
  for (const auto& [id, part] : snapshots_) {
    if (part.series == made.series && part.copy == made.copy && part.is_own)
      forgotten.insert(id);
  }
  Selection selection;
  for (size_t i = 0; i < others.size(); ++i) {
    const StoredBackup& each = *others[i];
    if (displaced.contains(others.size() - 1 - i)) {
      for (const auto& [volume, id] : each.snapshots) forgotten.insert(id);
      continue;
    }
    for (const auto& [volume, id] : each.snapshots) forgotten.erase(id);
    (each.is_own ? selection.kept_backups : selection.foreign_backups)
        .push_back(each.id);
  }
  for (const auto& [volume, id] : made.snapshots) forgotten.erase(id);
  selection.kept_backups.push_back(made.id);
  selection.forgotten_snapshots.assign(forgotten.begin(), forgotten.end());
  return selection;
}

std::set<std::string> Repository::LockingAgents() const {
  std::set<std::string> ids;
  for (const RepositoryLock& lock : locks_) {
    if (absl::string_view id = lock.host;
        absl::ConsumePrefix(&id, kLockHostPrefix))
      ids.emplace(id);
  }
  return ids;
}

const RepositoryLock* Repository::LiveLock(
    const std::set<std::string>& out_of_reach) const {
  for (const RepositoryLock& lock : locks_) {
    absl::string_view agent = lock.host;
    if (lock.age_seconds < kAbandonedLockSeconds &&
        (!absl::ConsumePrefix(&agent, kLockHostPrefix) ||
         out_of_reach.contains(std::string(agent))))
      return &lock;
  }
  return nullptr;
}

// A power of two changes rarely while the volume grows.
std::string CheckedPart(uint64_t check_number, int64_t volume_bytes) {
  const uint64_t parts = std::bit_ceil(std::clamp<uint64_t>(
      volume_bytes / kVolumeBytesPerCheck + 1, 1, kMaxCheckedParts));
  return absl::StrCat(check_number % parts + 1, "/", parts);
}

std::optional<int64_t> TimeOfBackup(const std::string& id) {
  constexpr absl::string_view kLayout = "####-##-##T##:##:##.000Z";
  std::string text(kLayout);
  auto next = id.begin();
  for (char& c : text) {
    if ((c == '#' || c == 'T') && next != id.end()) c = *next++;
  }
  const std::optional<io::WallTime> time = ParseTimestamp(text);
  if (!time) return std::nullopt;
  return time->time_since_epoch() / std::chrono::seconds(1);
}

absl::Status ResticError(int exit_code, absl::string_view message) {
  if (exit_code == kWrongPassword || MentionsAny(message, {"wrong password"})) {
    return absl::PermissionDeniedError(
        "the password does not open the repository; name the right one with "
        "--secret or --password_file");
  }
  if (MentionsAny(message, {"no space left", "quota exceeded"})) {
    return absl::AbortedError(
        absl::StrCat("the target disk is full; free some space: ", message));
  }
  if (backup::IsSshRefused(message)) {
    return absl::AbortedError(
        absl::StrCat("ssh cannot log in; ", backup::kSshRemedy, ": ", message));
  }
  if (exit_code == kNoRepository ||
      MentionsAny(message, {"unable to open config file"})) {
    return client::Because(
        client::kNoBackupCode,
        absl::NotFoundError(absl::StrCat(
            "this agent finds no repository; check --repository: ", message)));
  }
  if (MentionsAny(message, {"already exists", "already initialized"}))
    return absl::AlreadyExistsError(absl::StrCat("restic failed: ", message));
  if (exit_code == kLockFailed || MentionsAny(message, {"already locked"})) {
    return absl::UnavailableError(absl::StrCat(
        "another restic uses the repository; try again after it: ", message));
  }
  if (MentionsAny(message,
                  {"verification failed", "invalid data", "contains errors",
                   "not found in", "hash does not match", "StreamPack"}))
    return DamagedBackup(message);
  return absl::AbortedError(absl::StrCat("restic failed: ", message));
}

std::string WithoutPasswords(std::string text, absl::string_view repository) {
  std::vector<absl::string_view> urls = absl::StrSplit(text, ' ');
  urls.push_back(repository);
  std::map<std::string, std::string> hidden;
  for (const absl::string_view url : urls) {
    const absl::string_view password = PasswordInUrl(url);
    if (password.empty()) continue;
    hidden[absl::StrCat(":", password)] = ":***";
    // Go quotes the part that it takes for a port.
    hidden[absl::StrCat(
        "\":", password.substr(0, password.find_first_of("/?#")))] = "\":***";
  }
  absl::StrReplaceAll(hidden, &text);
  return text;
}

}  // namespace quorate::marathon
