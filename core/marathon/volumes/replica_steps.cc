// What the restore of a replicated service does to its other replicas. They
// stop together with the restored one, and begin empty after the switch. Their
// former volumes are kept like deleted ones, or for good if they may have
// writes that the user does not know of. Replicas that each get their own
// backup also stop together.

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/message.h"
#include "core/definitions/spec/encoding.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/volumes/transfer.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

// Gives each snapshot the name that the replica `index` has for its volume.
void RenameForReplica(const RunSpec& app, int index, StoredBackup& backup) {
  const std::vector<std::string> names = NamedVolumesOf(app, index);
  for (int other = 1; other <= kMaxReplicas; ++other) {
    const std::vector<std::string> others = NamedVolumesOf(app, other);
    for (size_t i = 0; i < names.size(); ++i) {
      auto node = backup.snapshots.extract(http::PercentEncode(others[i]));
      if (node.empty()) continue;
      node.key() = http::PercentEncode(names[i]);
      backup.snapshots.insert(std::move(node));
    }
  }
}

}  // namespace

std::string PeerGroupOf(const State& state, const records::Transfer& record) {
  if (record.kind() != record.RESTORE || !record.has_scope() ||
      record.has_service() || record.has_new_name())
    return "";
  const RunSpecPtr app = ReplicatedUserOf(state, record.volume());
  return app ? app->id : "";
}

// A restored replica that met a running one might copy the newer data back.
Transfer::Done Transfer::AwaitPeers() {
  if (std::exchange(meeting_step_, step_) != step_) ++meetings_;
  return meetings_of_peers_ >= meetings_;
}

// A backup returns to the replica that it was taken from, since its data may
// name that member. If that one no longer runs, the first replica gets it.
absl::Status Transfer::SelectReplica() {
  const State& state = context_.engine.state;
  const RunSpecPtr app = state.catalog.FindSpec(record_.service());
  if (!app)
    return client::Because(
        client::kSupersededCode,
        absl::AbortedError("the service was deleted meanwhile"));
  std::vector<const VolumeCopy*> copies = CopiesOfReplicas(state, *app);
  std::erase_if(copies, [&](const VolumeCopy* each) {
    return ReplacesReplicas(record_) && app->instances > 0 &&
           ReplicaOfVolume(*app, each->name) > app->instances;
  });
  const auto is_in_backup = [this](const VolumeCopy* each) {
    return backup_.snapshots.contains(http::PercentEncode(each->name));
  };
  if (!copies.empty() && !record_.keeps_others() &&
      std::ranges::none_of(copies, is_in_backup)) {
    const int index = ReplicaOfVolume(*app, copies.front()->name);
    RenameForReplica(*app, index, backup_);
    record_.add_warnings(absl::StrCat(
        "the backup is from a replica that no longer runs, and goes to ",
        ReplicaName(app->id, index)));
  }
  const auto found = std::ranges::find_if(copies, is_in_backup);
  if (found == copies.end()) {
    return client::Because(
        client::kNoBackupCode,
        absl::FailedPreconditionError(absl::StrCat(
            "no replica has a volume of the backup ", backup_.id,
            "; deploy the service with the volumes that it had then")));
  }
  const VolumeCopy& copy = **found;
  if (SetsServiceBack(record_) && !HasPrimaryCheck(*app) &&
      app->instances > 1) {
    record_.add_warnings(absl::StrCat(
        "the backup has only ", copy.name, ", and the other replicas ",
        record_.keeps_others() ? "keep their data" : "start empty"));
  }
  if (copy.id != record_.source())
    former_host_ = HostPresence::Verdict::kUnknown;
  // The repository of a single replica is named after its volume.
  if (!record_.has_plan()) record_.set_plan(record_.volume());
  record_.set_volume(copy.name);
  record_.set_series(copy.name);
  record_.set_source(copy.id);
  record_.set_from(copy.agent->hostname);
  record_.clear_companions();
  for (const std::string& name : UsedTogetherWith(state, copy.name))
    record_.add_companions(name);
  return absl::OkStatus();
}

std::vector<const VolumeCopy*> Transfer::OtherReplicas() const {
  const State& state = context_.engine.state;
  const RunSpecPtr app = record_.has_service() && !record_.keeps_others()
                             ? state.catalog.FindSpec(record_.service())
                             : nullptr;
  if (!app) return {};
  std::vector<const VolumeCopy*> copies = CopiesOfReplicas(state, *app);
  std::erase_if(copies, [&](const VolumeCopy* each) {
    return ReplicaOfVolume(*app, each->name) ==
           ReplicaOfVolume(*app, record_.volume());
  });
  return copies;
}

bool Transfer::IsServiceLost() const {
  const State& state = context_.engine.state;
  const RunSpecPtr app = state.catalog.FindSpec(record_.service());
  return app && HasLostAllReplicas(state, *app);
}

void Transfer::PollOtherHosts() {
  if (!presence_) return;
  for (const VolumeCopy* copy : OtherReplicas()) {
    OtherHost& host =
        other_hosts_
            .try_emplace(copy->agent->id,
                         OtherHost{HostPresence(context_, TimeoutForHost())})
            .first->second;
    host.verdict = host.presence.Poll(copy->agent);
  }
}

Transfer::Done Transfer::CheckOtherHosts() const {
  for (const VolumeCopy* copy : OtherReplicas()) {
    const auto host = other_hosts_.find(copy->agent->id);
    if (host == other_hosts_.end()) return false;
    Done known = CheckHost(host->second.verdict, copy->agent->hostname);
    if (!known.ok() || !*known) return known;
  }
  return true;
}

// Follows CheckOtherHosts. Returns true once none of them runs.
bool Transfer::StopOtherReplicas() {
  if (!ReplacesReplicas(record_)) return true;
  bool quiet = true;
  for (const VolumeCopy* copy : OtherReplicas()) {
    const auto other = NewMovableNamedVolume(context_, {copy->name});
    if (std::ranges::count(record_.held_volumes(), copy->name) == 0) {
      record_.add_held_volumes(copy->name);
      SaveTransfer(context_, record_);
    }
    other->Hold("its service is being restored (see 'mesos volume transfers')");
    if (IsOff(other_hosts_.at(copy->agent->id).verdict)) {
      for (const Instance* user : other->Users())
        context_.tracker.GiveUp(*user);
    } else {
      quiet &= other->SeemsQuiet();
    }
  }
  return quiet;
}

void Transfer::EmptyOtherReplicas(bool drops_writes) {
  if (!ReplacesReplicas(record_)) return;
  const State& state = context_.engine.state;
  for (const VolumeCopy* copy : OtherReplicas()) {
    record_.add_emptied_copies(copy->id);
    context_.named.Delete(
        std::string(copy->name),
        drops_writes || IsOff(other_hosts_.at(copy->agent->id).verdict));
  }
  for (const std::string& id : record_.returning_copies()) {
    const auto kept = state.volume_copies.find(id);
    if (kept != state.volume_copies.end() && kept->second.deleted_at &&
        kept->second.goal == VolumeCopy::Goal::kSpare &&
        state.CopiesOf(kept->second.name).empty()) {
      context_.named.Undelete(kept->second);
    } else {
      record_.add_warnings(absl::StrCat(
          "the copy ", id, " of another replica is no longer kept"));
    }
  }
  for (const std::string& name : record_.held_volumes())
    context_.named.Release(name);
  record_.clear_held_volumes();
  other_hosts_.clear();
}

// The restore has succeeded even if they take longer, or lack hosts.
Transfer::Done Transfer::AwaitOtherReplicas() {
  const State& state = context_.engine.state;
  const Workload* service = state.FindWorkload(record_.service());
  if (service == nullptr || !service->active) return true;
  const int available = service->instances.Count(Availability::kAvailable);
  if (available >= service->Wanted()) return true;
  const int64_t places =
      ReplicasPerHost(*service->active) *
      std::ranges::count_if(state.agents.all(), [](const auto& each) {
        return each.second.listed && !each.second.closed;
      });
  if (available < places && !Lasts(kWaitForUsers)) return false;
  record_.add_warnings(absl::StrCat(
      service->id, " has only ", available, " of ", service->Wanted(),
      " healthy replicas so far; see ",
      problems::Advice(problems::Remedy::kShowReplicas, service->id)));
  return true;
}

}  // namespace quorate::marathon
