#include "core/marathon/engine/volumes/named_volumes.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutation.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/agents/offer_demand.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/rules/missing_migrations.h"
#include "core/marathon/engine/volumes/retention.h"
#include "core/protocol/volumes/channel.h"
#include "core/protocol/volumes/import.h"
#include "core/protocol/volumes/name.h"
#include "core/scheduler/call_queue.h"

namespace quorate::marathon {
namespace {

using CopyGoal = VolumeCopy::Goal;

constexpr int kMaxUnansweredPolls = 2;

// A new copy opens only after `created` is durable, so one that is given up
// before that has no data.
volumes::Copy::State StateToOrder(const VolumeCopy& copy) {
  if (copy.goal == CopyGoal::kDestroy) return volumes::Copy::DESTROYED;
  if (copy.goal == CopyGoal::kSpare) return volumes::Copy::SPARE;
  return copy.created && copy.hold.empty() ? volumes::Copy::OPEN
                                           : volumes::Copy::HELD;
}

}  // namespace

NamedVolumes::NamedVolumes(Context& context, scheduler::CallQueue& calls,
                           OfferDemand& demand, Tracker& tracker)
    : context_(context),
      calls_(calls),
      demand_(demand),
      tracker_(tracker),
      started_(context.clock.Now()) {}

void NamedVolumes::Create(const std::string& name, const AgentPtr& agent) {
  Switch(AddCopy(name, agent));
  on_created_(name);
}

bool AwaitsImport(const VolumeCopy& copy) {
  return copy.hold == volumes::kAwaitsImport;
}

void NamedVolumes::CreateForImport(const std::string& name,
                                   const AgentPtr& agent) {
  Create(name, agent);
  Hold(name, volumes::kAwaitsImport);
}

void NamedVolumes::Expect(const std::string& name, std::string copy_id,
                          const AgentPtr& agent) {
  auto& all = context_.state.volume_copies;
  if (copy_id.empty() || all.contains(copy_id))
    copy_id = context_.random.Uuid();
  Change(all[copy_id] = {.id = copy_id,
                         .name = name,
                         .agent = agent,
                         .created_at = context_.clock.WallNow(),
                         .goal = CopyGoal::kCurrent,
                         .revision = kFirstCurrentRevision,
                         .created = true});
}

std::string NamedVolumes::AddCopy(const std::string& name,
                                  const AgentPtr& agent) {
  const std::string id = context_.random.Uuid();
  LOG(INFO) << "creating copy " << id << " of the volume " << name << " on "
            << agent->hostname;
  Change(context_.state.volume_copies[id] = {
             .id = id,
             .name = name,
             .agent = agent,
             .created_at = context_.clock.WallNow()});
  return id;
}

void NamedVolumes::Hold(const std::string& name, const std::string& reason) {
  VolumeCopy* copy = Current(name);
  if (copy == nullptr || copy->hold == reason || AwaitsImport(*copy)) return;
  copy->hold = reason;
  Change(*copy);
}

void NamedVolumes::Release(const std::string& name) { Hold(name, ""); }

void NamedVolumes::SetPaused(const std::string& name, bool paused) {
  for (auto& [id, workload] : context_.state.workloads) {
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      if (UsesVolume(instance, name))
        tracker_.SetPaused(*workload.instances.Find(instance_id), paused);
    }
  }
}

bool NamedVolumes::IsQuiet(const std::string& name) const {
  const VolumeCopy* copy = context_.state.FindVolume(name);
  return copy != nullptr && !copy->hold.empty() && copy->settled() &&
         copy->report->users == 0;
}

void NamedVolumes::NoteContents(const std::string& copy_id,
                                std::optional<io::WallTime> time) {
  VolumeCopy& copy = context_.state.volume_copies.at(copy_id);
  if (time) {
    copy.gaps = {{*time}};
  } else if (const VolumeCopy* current = Current(copy.name)) {
    copy.gaps = current->gaps;
  }
}

void NamedVolumes::Switch(const std::string& copy_id,
                          bool former_has_later_writes) {
  const auto it = context_.state.volume_copies.find(copy_id);
  if (it == context_.state.volume_copies.end() ||
      it->second.goal != CopyGoal::kSpare)
    return;
  VolumeCopy& target = it->second;
  const io::WallTime switched_at = TimeAfterMigrations(
      context_.state, target.name, context_.clock.WallNow());
  VolumeCopy* source = Current(target.name);
  if (source != nullptr && AwaitsImport(*source)) {
    Destroy(source->id);
  } else if (source != nullptr) {
    target.hold = std::exchange(source->hold, "");
    source->goal = CopyGoal::kSpare;
    source->revision = NewRevision(target.name);
    source->has_later_writes = former_has_later_writes;
    OpenGap(source->gaps, switched_at);
    if (!former_has_later_writes) {
      source->expires_at =
          context_.clock.WallNow() + context_.options.volume_retention;
    }
    Change(*source);
  }
  target.goal = CopyGoal::kCurrent;
  target.revision = NewRevision(target.name);
  target.expires_at.reset();
  target.deleted_at.reset();
  target.has_later_writes = false;
  CloseGaps(target.gaps, switched_at);
  if (context_.state.unrecorded.searching)
    context_.state.unrecorded.chosen.insert(copy_id);
  Change(target);
}

void NamedVolumes::Keep(const std::string& copy_id) {
  const auto it = context_.state.volume_copies.find(copy_id);
  if (it == context_.state.volume_copies.end() ||
      it->second.goal != CopyGoal::kSpare)
    return;
  it->second.expires_at =
      context_.clock.WallNow() + context_.options.volume_retention;
  context_.journal.Save(it->second);
}

void NamedVolumes::Destroy(const std::string& copy_id) {
  const auto it = context_.state.volume_copies.find(copy_id);
  if (it == context_.state.volume_copies.end() ||
      it->second.goal == CopyGoal::kDestroy)
    return;
  VolumeCopy& copy = it->second;
  LOG(INFO) << "destroying copy " << copy.id << " of the volume " << copy.name
            << " on " << copy.agent->hostname;
  copy.goal = CopyGoal::kDestroy;
  creating_.erase(copy.id);
  Change(copy);
}

bool NamedVolumes::IsKeptByDelete(const VolumeCopy& copy) const {
  if (copy.has_later_writes) return true;
  return context_.options.volume_retention > io::Duration::zero() &&
         copy.created && WasCurrent(copy) && !AwaitsImport(copy);
}

void NamedVolumes::Delete(const std::string& name, bool has_later_writes) {
  if (VolumeCopy* current = Current(name); current && current->created)
    current->has_later_writes = has_later_writes;
  const io::WallTime now = context_.clock.WallNow();
  for (const VolumeCopy* each : context_.state.CopiesOf(name)) {
    VolumeCopy& copy = context_.state.volume_copies.at(each->id);
    if (!IsKeptByDelete(copy)) {
      Destroy(copy.id);
      continue;
    }
    copy.deleted_at = now;
    if (copy.goal == CopyGoal::kSpare) {
      context_.journal.Save(copy);
      continue;
    }
    copy.goal = CopyGoal::kSpare;
    copy.hold.clear();
    copy.revision = NewRevision(name);
    Change(copy);
  }
  WakeUsers(name);
  std::multimap<io::WallTime, std::string> deleted;
  for (const auto& [id, copy] : context_.state.volume_copies) {
    if (copy.deleted_at && copy.goal == CopyGoal::kSpare &&
        !copy.has_later_writes &&
        TopLevelGroup(copy.name) == TopLevelGroup(name))
      deleted.emplace(*copy.deleted_at, id);
  }
  for (; deleted.size() > kMaxDeletedInGroup; deleted.erase(deleted.begin()))
    Destroy(deleted.begin()->second);
}

std::vector<const VolumeCopy*> NamedVolumes::DeletedCopiesOf(
    const std::string& name) const {
  std::vector<const VolumeCopy*> copies;
  for (const auto& [id, copy] : context_.state.volume_copies) {
    if (copy.name == name && copy.deleted_at && copy.goal == CopyGoal::kSpare)
      copies.push_back(&copy);
  }
  std::ranges::stable_sort(copies, std::greater(), &VolumeCopy::revision);
  return copies;
}

void NamedVolumes::Undelete(const VolumeCopy& copy) {
  const std::optional<io::WallTime> deletion = copy.deleted_at;
  for (auto& [id, each] : context_.state.volume_copies) {
    if (each.name != copy.name || each.deleted_at != deletion) continue;
    each.deleted_at.reset();
    context_.journal.Save(each);
  }
  Switch(copy.id);
}

VolumeCopy* NamedVolumes::Current(const std::string& name) {
  const VolumeCopy* copy = context_.state.FindVolume(name);
  return copy == nullptr ? nullptr : &context_.state.volume_copies.at(copy->id);
}

// A switch jumps to the time in milliseconds. The small steps of a Marathon
// that was restored from an earlier backup therefore never overtake it.
int64_t NamedVolumes::NewRevision(const std::string& name) const {
  int64_t revision = std::max<int64_t>(
      kFirstCurrentRevision, std::chrono::floor<std::chrono::milliseconds>(
                                 context_.clock.WallNow().time_since_epoch())
                                 .count());
  for (const auto& [id, copy] : context_.state.volume_copies) {
    if (copy.name == name) revision = std::max(revision, copy.revision);
  }
  return revision;
}

void NamedVolumes::Change(VolumeCopy& copy) {
  ++copy.revision;
  context_.journal.Save(copy);
  StopUsers(copy.name);
  WakeUsers(copy.name);
  Ask(copy.agent->id);
}

// Kills the instances that do not have the current copy, or must let go of it.
void NamedVolumes::StopUsers(const std::string& name) {
  const VolumeCopy* current = context_.state.FindVolume(name);
  std::vector<Instance*> victims;
  for (auto& [id, workload] : context_.state.workloads) {
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      if (UsesVolume(instance, name) &&
          (current == nullptr || !current->hold.empty() ||
           (current->report && current->report->revision == 0) ||
           current->agent->id != instance.agent->id)) {
        victims.push_back(workload.instances.Find(instance_id));
      }
    }
  }
  for (Instance* victim : victims) {
    const std::string task_id = victim->tasks.front().id;
    tracker_.Decommission(*victim);
    // The empty successor of a replica need not wait for a silent host.
    const Instance* left = context_.state.FindByTask(task_id);
    if (left != nullptr && current == nullptr &&
        HasReplicaVolumes(*left->spec) && left->suspicion != Suspicion::kNone)
      tracker_.GiveUp(*left);
  }
}

void NamedVolumes::WakeUsers(const std::string& name) {
  for (const auto& [id, workload] : context_.state.workloads) {
    if (workload.queue && (UsesVolume(*workload.queue->spec, name) ||
                           ReplicaOfVolume(*workload.queue->spec, name) > 0))
      demand_.Revive(workload.queue->spec->role);
  }
}

void NamedVolumes::Ask(const std::string& agent_id) {
  if (!std::exchange(polling_, true))
    poll_ = context_.clock.RunAfter(kPollInterval, [this] { Poll(); });
  to_ask_.insert(agent_id);
  ask_ = context_.clock.RunAfter(io::Duration::zero(), [this] {
    std::map<std::string, volumes::Request> requests;
    for (const auto& [id, copy] : context_.state.volume_copies) {
      if (!to_ask_.contains(copy.agent->id)) continue;
      volumes::Copy& order = *requests[copy.agent->id].add_copies();
      order.set_id(id);
      order.set_name(copy.name);
      order.set_state(StateToOrder(copy));
      order.set_revision(copy.revision);
      order.set_create(!copy.created && copy.goal != CopyGoal::kDestroy);
    }
    to_ask_.clear();
    for (const auto& [agent, request] : requests)
      calls_.Send(volumes::CallOf(agent, request));
  });
}

void NamedVolumes::OnSubscribed() {
  creating_.clear();
  for (const auto& [id, copy] : context_.state.volume_copies)
    Ask(copy.agent->id);
}

void NamedVolumes::Poll() {
  polling_ = false;
  const io::Instant now = context_.clock.Now();
  const bool may_expire =
      now - started_ >=
      std::min(Retention::kGrace, context_.options.volume_retention);
  auto before = std::exchange(unanswered_, {});
  for (auto& [id, copy] : context_.state.volume_copies) {
    const int polls = unanswered_[copy.agent->id] = before[copy.agent->id] + 1;
    if (polls > kMaxUnansweredPolls) copy.report.reset();
    Ask(copy.agent->id);
    // After a restore, the record may be older than what its agent has done.
    if (context_.state.unrecorded.searching || !calls_.subscribed()) continue;
    if (copy.goal == CopyGoal::kCurrent) {
      const bool stuck =
          !copy.created &&
          now - creating_.try_emplace(id, now).first->second >= kCreateTimeout;
      if (stuck || (!copy.report &&
                    Mutated(NamedBug("marathon.named_volume_recreated"))))
        Destroy(id);
    } else if (copy.deleted_at) {
      if (may_expire && !copy.has_later_writes &&
          context_.clock.WallNow() - *copy.deleted_at >=
              context_.options.volume_retention)
        Destroy(id);
    } else if (may_expire && copy.expires_at &&
               *copy.expires_at <= context_.clock.WallNow()) {
      // A spare stays while it may be the only copy that is left.
      const VolumeCopy* current = Current(copy.name);
      if (!WasCurrent(copy) || (current != nullptr && current->settled()))
        Destroy(id);
    }
  }
  if (!Missing().empty()) on_missing_();
}

std::set<std::string> NamedVolumes::Missing() const {
  std::set<std::string> ids;
  for (const auto& [id, copy] : context_.state.volume_copies) {
    if (copy.deleted_at) continue;
    if (copy.created && (!copy.report || copy.report->revision == 0 ||
                         (copy.goal == CopyGoal::kSpare && WasCurrent(copy) &&
                          !context_.state.FindVolume(copy.name))))
      ids.insert(id);
  }
  return ids;
}

void NamedVolumes::OnReport(const AgentPtr& agent,
                            const volumes::Report& report) {
  unanswered_.erase(agent->id);
  for (const volumes::Copy& reported : report.copies()) {
    if (reported.owned()) OnReported(agent, reported);
  }
}

void NamedVolumes::OnReported(const AgentPtr& agent,
                              const volumes::Copy& reported) {
  auto& all = context_.state.volume_copies;
  const bool exists = reported.revision() > 0;
  if (!all.contains(reported.id())) {
    if (!exists || !volumes::ValidateName(reported.name()).ok()) return;
    all[reported.id()] = {.id = reported.id(),
                          .name = reported.name(),
                          .agent = agent,
                          .created_at = context_.clock.WallNow()};
  }
  VolumeCopy& copy = all.at(reported.id());
  const bool moved = copy.agent->id != agent->id;
  // Of two agents with clones of one disk, the first keeps the volume.
  if (moved && (!exists || (copy.report && copy.report->revision > 0))) return;
  if (!exists && reported.state() == volumes::Copy::DESTROYED &&
      copy.goal == CopyGoal::kDestroy) {
    context_.journal.Delete(copy);
    WakeUsers(copy.name);
    all.erase(reported.id());
    return;
  }
  const bool error_changed =
      reported.error() != (copy.report ? copy.report->error : "");
  // A launch waits until a former copy on its agent is closed.
  const bool has_closed =
      copy.goal != CopyGoal::kCurrent && WasCurrent(copy) &&
      (!copy.report || copy.report->revision != reported.revision());
  if (error_changed || has_closed) WakeUsers(copy.name);
  copy.report = {reported.revision(), reported.users(), reported.error()};
  // Its instances would wait on the agent, and not say why.
  if (!exists && error_changed) StopUsers(copy.name);
  if (!exists) return;
  const bool outdated = reported.revision() > copy.revision;
  const bool differs = reported.revision() == copy.revision &&
                       reported.state() != StateToOrder(copy);
  if (copy.created && !moved && !outdated && !differs) return;
  if (moved || copy.agent->ip.empty()) copy.agent = agent;
  copy.created = true;
  creating_.erase(copy.id);
  if (outdated || reported.state() == volumes::Copy::DESTROYED)
    Learn(copy, reported);
  Change(copy);
}

// Of the copies that their agents take for current, the latest one is. The
// others are kept until an operator deletes them.
void NamedVolumes::Learn(VolumeCopy& copy, const volumes::Copy& reported) {
  LOG(WARNING) << copy.agent->hostname << " has a later state of copy "
               << copy.id << " of the volume " << copy.name
               << " than the store: "
               << volumes::Copy::State_Name(reported.state());
  copy.revision = std::max(copy.revision, reported.revision());
  copy.expires_at.reset();
  copy.deleted_at.reset();
  copy.hold.clear();
  const bool destroyed = reported.state() == volumes::Copy::DESTROYED;
  copy.goal = destroyed ? CopyGoal::kDestroy : CopyGoal::kSpare;
  if (destroyed || reported.state() == volumes::Copy::SPARE) return;
  if (VolumeCopy* other = Current(copy.name)) {
    // At other times, no agent can draw an app to itself by such a claim.
    if (other->revision >= copy.revision ||
        !context_.state.unrecorded.searching) {
      copy.has_later_writes = true;
      return;
    }
    other->goal = CopyGoal::kSpare;
    Change(*other);
  }
  copy.goal = CopyGoal::kCurrent;
}

void NamedVolumes::CheckInvariants(Invariants& check) const {
  std::map<absl::string_view, const VolumeCopy*> current;  // By name.
  for (const auto& [id, copy] : context_.state.volume_copies) {
    if (copy.goal != CopyGoal::kCurrent) continue;
    check.Require(current.emplace(copy.name, &copy).second, copy.name,
                  "a volume has at most one current copy");
    check.Require(!copy.expires_at && !copy.deleted_at, copy.name,
                  "the current copy does not expire");
  }
  for (const auto& [spec_id, workload] : context_.state.workloads) {
    for (const auto& [id, instance] : workload.instances.all()) {
      if (instance.decommissioned) continue;
      for (const std::string& name :
           NamedVolumesOf(*instance.spec, instance.index)) {
        const auto copy = current.find(name);
        check.Require(
            copy != current.end() && copy->second->hold.empty() &&
                copy->second->agent->id == instance.agent->id,
            id, "an instance runs beside the open, current copy of its volume");
      }
    }
  }
}

}  // namespace quorate::marathon
