// The steps that bring back a backup or a kept copy, in the place of the volume
// or under another name.

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/http/message.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/volume_placement.h"
#include "core/marathon/volumes/backup_plans.h"
#include "core/marathon/volumes/transfer.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/volumes/name.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kWaitForFirstAnswer = std::chrono::seconds(2);

std::string DecodedVolumeName(const std::string& encoded) {
  const auto target = http::ParseTarget("/" + encoded);
  return target.ok() ? target->path.substr(1) : encoded;
}

std::string BackupAgeText(int64_t seconds) {
  constexpr int64_t kMinute = 60, kHour = 3600;
  if (seconds < 2 * kMinute) return absl::StrCat(seconds, " seconds");
  if (seconds < 2 * kHour) return absl::StrCat(seconds / kMinute, " minutes");
  return absl::StrCat(seconds / kHour, " hours");
}

absl::Status CheckNamesAreFree(const State& state,
                               const records::Transfer& record) {
  for (const std::string& name : record.new_volumes()) {
    if (state.FindVolume(name) != nullptr) {
      return absl::AlreadyExistsError(absl::StrCat(
          "the volume ", name, " exists; delete it, or choose another name"));
    }
  }
  return absl::OkStatus();
}

// The latest backup may be that of a volume which has lost its data.
absl::Status CheckLatest(const Repository& repository,
                         const StoredBackup& latest,
                         records::Transfer& record) {
  if (const std::string id = repository.DoubtfulAfter(latest); !id.empty()) {
    record.add_warnings(
        absl::StrCat("the later backup ", id,
                     " was passed over, because its replica was not healthy"));
  }
  const auto earlier = repository.DataBefore(latest);
  if (!earlier) return absl::OkStatus();
  const std::string text = absl::StrCat(
      latest.is_empty ? "the latest backup has no files"
                      : "the volume has begun empty before its latest backup",
      "; --backup=", earlier->id, " restores its earlier data");
  if (!earlier->may_be_wanted || record.force()) {
    record.add_warnings(text);
    return absl::OkStatus();
  }
  return client::Because(
      client::kLosesDataCode,
      absl::FailedPreconditionError(absl::StrCat(
          text, ", and --backup=", latest.id, " or --force the latest")));
}

void WarnOfOtherClusters(const Repository& repository,
                         const StoredBackup& chosen,
                         records::Transfer& record) {
  if (!chosen.is_own && !chosen.is_rivals) {
    record.add_warnings(absl::StrCat(
        "this cluster has not made the backup ", chosen.id,
        "; 'mesos restore' on a new host brings back a whole lost cluster"));
  }
  if (record.backup() != "latest") return;
  for (const StoredBackup& other : repository.LatestOfOthers(chosen.series)) {
    if (other.snapshots == chosen.snapshots) continue;
    if (other.is_rivals) {
      if (other.order >= chosen.order)
        record.add_warnings(absl::StrCat(
            "another copy of this cluster has made the later backup ",
            other.id));
      continue;
    }
    record.add_warnings(absl::StrCat(
        "the backups of another cluster were passed over; --backup=", other.id,
        " restores its latest, and 'mesos restore' on a new host all of that "
        "cluster"));
  }
}

}  // namespace

Transfer::Steps Transfer::RestoreSteps() const {
  using T = Transfer;
  const Step choose{"choosing an agent", &T::ChooseTarget};
  const Step prepare{"preparing the target", &T::FindTarget};
  const Step publish{"creating the new volume", &T::Publish};
  if (record_.has_kept_copy()) {
    return {{"finding the copy", &T::FindKept},
            choose,
            prepare,
            {"copying", &T::Clone, "clone"},
            publish};
  }
  Steps steps = {prepare, {"asking the copy's host", &T::AwaitOfferOfTarget}};
  if (record_.kind() == record_.RESTORE) {
    steps = {{"choosing an agent", &T::ChooseReader},
             {"finding the backup", &T::FindBackup, "list"},
             {"asking the volume's host", &T::CheckFormerHost},
             choose,
             prepare,
             {"restoring and verifying", &T::Download, "download"}};
  }
  if (record_.has_new_name()) {
    steps.push_back(publish);
    return steps;
  }
  steps.push_back({"pulling the images", &T::PullImages});
  const Step meet{"waiting for the other replicas", &T::AwaitPeers};
  const bool has_peers = !PeerGroupOf(context_.engine.state, record_).empty();
  steps.push_back({"waiting for its jobs", &T::AwaitJobs});
  if (has_peers) steps.push_back(meet);
  steps.push_back({"stopping its users", &T::StopUsers});
  if (has_peers) steps.push_back(meet);
  std::ranges::copy(SwitchSteps(), std::back_inserter(steps));
  return steps;
}

Transfer::Done Transfer::ChooseReader() {
  // The offer of its own agent is declined until that has answered.
  if (presence_ && former_host_ == HostPresence::Verdict::kUnknown &&
      !Lasts(kWaitForFirstAnswer))
    return false;
  return reader_.agent ? true : ChooseTarget();
}

Transfer::Done Transfer::FindBackup() {
  Done done = RunTask(reader_);
  if (!done.ok() || !*done) return done;
  const auto found = Repository::Parse(task_->lines(), record_.owner());
  RETURN_IF_ERROR(found.status());
  auto backup = found->Find(record_.backup(), BackupSeriesOf(record_));
  RETURN_IF_ERROR(backup.status());
  if (record_.backup() == "latest")
    RETURN_IF_ERROR(CheckLatest(*found, *backup, record_));
  WarnOfOtherClusters(*found, *backup, record_);
  backup_ = *std::move(backup);
  record_.set_backup(backup_.id);
  // Another cluster's origin would make its unnamed backups count as ours.
  record_.set_origin(backup_.is_own ? backup_.origin : record_.id());
  if (backup_.doubtful) {
    record_.add_warnings(absl::StrCat(
        "the backup ", backup_.id, " is from a replica that was not healthy"));
  }
  if (backup_.torn) {
    const std::string torn =
        absl::StrCat("the backup ", backup_.id,
                     " was read while its app ran, so a database's own files "
                     "may be corrupt");
    const bool asked_for =
        !record_.refuses_torn() && (backup_.live || record_.settings().live());
    if (!asked_for && !record_.force() && !record_.has_new_name()) {
      return client::Because(
          client::kLosesDataCode,
          absl::FailedPreconditionError(
              torn +
              "; get its dump with --as=NAME, or add --force to start the "
              "app on these files"));
    }
    record_.add_warnings(torn);
  }
  if (record_.has_plan() || SetsServiceBack(record_))
    RETURN_IF_ERROR(SelectReplica());
  if (IsNamedSeries(record_.series())) RETURN_IF_ERROR(SelectVolumes());
  if (!record_.has_new_name()) return true;
  if (IsNamedSeries(record_.series())) {
    originals_ = volume_->Names();
  } else {
    for (const auto& [name, snapshot] : backup_.snapshots)
      originals_.push_back(DecodedVolumeName(name));
  }
  RETURN_IF_ERROR(NameNewVolumes());
  return true;
}

// The request has named the companions that the user may restore.
absl::Status Transfer::SelectVolumes() {
  std::map<std::string, std::string> rest = backup_.snapshots;
  rest.erase(http::PercentEncode(record_.volume()));
  for (const std::string& name :
       std::exchange(*record_.mutable_companions(), {})) {
    if (rest.erase(http::PercentEncode(name)) > 0) {
      record_.add_companions(name);
    } else if (!record_.has_new_name()) {
      record_.add_warnings(absl::StrCat(
          name,
          " is not in this backup, and keeps the data of another moment"));
    }
  }
  for (const auto& [name, snapshot] : rest) {
    record_.add_warnings(
        absl::StrCat(DecodedVolumeName(name),
                     " is in this backup too, but was not restored"));
  }
  OpenVolume();
  return CheckCopies();
}

// Several volumes go below the new name, which keeps them with its owner.
absl::Status Transfer::NameNewVolumes() {
  std::vector<std::string> names;
  for (const std::string& original : originals_) {
    std::string last =
        absl::AsciiStrToLower(original.substr(original.rfind('/') + 1));
    std::string name = record_.new_name();
    if (originals_.size() > 1) absl::StrAppend(&name, "/", last);
    if (!volumes::ValidateName(name).ok() ||
        std::ranges::count(names, name) > 0)
      name = absl::StrCat(record_.new_name(), "/volume", names.size() + 1);
    if (const absl::Status valid = volumes::ValidateName(name); !valid.ok())
      return absl::InvalidArgumentError(
          absl::StrCat(name, " ", valid.message()));
    if (std::string limit = VolumeLimit(context_.engine.state, name);
        !limit.empty())
      return absl::ResourceExhaustedError(limit);
    record_.add_new_volumes(names.emplace_back(std::move(name)));
  }
  new_volumes_ = NewMovableNamedVolume(context_, std::move(names));
  return CheckNamesAreFree(context_.engine.state, record_);
}

std::string Transfer::AddNewVolumes(const AgentPtr& agent) {
  std::vector<std::string> ids;
  for (const std::string& name : record_.new_volumes())
    ids.push_back(context_.named.AddCopy(name, agent));
  return absl::StrJoin(ids, ",");
}

bool Transfer::IsOff(HostPresence::Verdict verdict) const {
  return verdict == HostPresence::Verdict::kGone ||
         (verdict == HostPresence::Verdict::kSilent && record_.host_is_off());
}

Transfer::Done Transfer::CheckFormerHost() {
  if (!presence_) return true;
  // A request for all lost volumes replaces none that is back.
  const auto answers = [](const auto& each) {
    return each.second.verdict == HostPresence::Verdict::kAnswers;
  };
  if (record_.scope() == kRootId &&
      (former_host_ == HostPresence::Verdict::kAnswers ||
       (std::ranges::any_of(other_hosts_, answers) && !IsServiceLost())))
    return client::Because(client::kTooLateCode,
                           absl::AbortedError("its host answers again"));
  Done known = CheckHost(former_host_, record_.from());
  return known.ok() && *known ? CheckOtherHosts() : known;
}

Transfer::Done Transfer::CheckHost(HostPresence::Verdict verdict,
                                   const std::string& host) const {
  if (IsOff(verdict)) return true;
  if (verdict != HostPresence::Verdict::kSilent)
    return verdict == HostPresence::Verdict::kAnswers;
  std::string text = absl::StrCat(
      host, " does not answer, but may only be cut off and still take writes");
  if (const std::optional<int64_t> time = TimeOfBackup(backup_.id);
      time && *time <= context_.WallSeconds()) {
    absl::StrAppend(&text, ". The backup ", backup_.id, " is ",
                    BackupAgeText(context_.WallSeconds() - *time), " old");
  }
  return client::Because(
      client::kSilentHostCode,
      absl::FailedPreconditionError(
          text + ". Make sure that the host is off, and add --host_is_off"));
}

Transfer::Done Transfer::Download() {
  std::vector<std::string> snapshots;
  for (size_t i = 0; i < target_.arguments.size(); i += 2) {
    const std::string name = new_volumes_
                                 ? http::PercentEncode(originals_[i / 2])
                                 : target_.arguments[i];
    const auto found = backup_.snapshots.find(name);
    if (found == backup_.snapshots.end()) {
      return client::Because(
          client::kNoBackupCode,
          absl::NotFoundError(absl::StrCat(
              "the backup ", backup_.id, " lacks the volume '",
              DecodedVolumeName(name), "'; --as=NAME restores what it has")));
    }
    snapshots.push_back(found->second);
  }
  return RunTask(
      target_, {{"VOLUME_SNAPSHOTS", absl::StrJoin(snapshots, " ")},
                {"VOLUME_MARK", ReplacesReplicas(record_) ? ".restored" : ""}});
}

Transfer::Done Transfer::FindKept() {
  Done found = Locate(*volume_, record_.kept_copy(), source_);
  if (!found.ok() || !*found) return found;
  record_.set_to(source_.agent->id);
  originals_ = volume_->Names();
  RETURN_IF_ERROR(NameNewVolumes());
  return true;
}

Transfer::Done Transfer::Clone() {
  std::string directories;
  for (size_t i = 1; i < source_.arguments.size(); i += 2)
    absl::StrAppend(&directories, source_.arguments[i], "\n");
  return RunTask(target_, {{"VOLUME_COPIES", directories}});
}

Transfer::Done Transfer::Publish() {
  RETURN_IF_ERROR(CheckNamesAreFree(context_.engine.state, record_));
  new_volumes_->Switch(record_.target(), /*has_later_writes=*/false);
  record_.clear_target();
  return true;
}

}  // namespace quorate::marathon
