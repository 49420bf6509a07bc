#include "core/marathon/operations/evacuations.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/spec/image_check.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/engine/instances/maintenance.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/engine/placement/wait_reason.h"
#include "core/marathon/engine/rules/sidecars.h"
#include "core/marathon/engine/volumes/written_files.h"
#include "core/marathon/planning/rollout.h"
#include "core/marathon/state/obstacles.h"
#include "core/marathon/state/replicas.h"
#include "core/marathon/state/slots.h"
#include "core/marathon/volumes/transfers.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/evacuation.h"

namespace quorate::marathon {
namespace {

// The moves of a drain are forgotten this long after the master's last request.
constexpr io::Duration kVolumeMovesMemory = std::chrono::hours(1);
// A replacement that no offer has fitted for so long has no room.
constexpr io::Duration kRoomTimeout = std::chrono::seconds(15);
constexpr io::Duration kRecentFailure = std::chrono::minutes(1);
constexpr int kCrashesOfLoop = 3;
constexpr io::Duration kRunOfLoop = std::chrono::seconds(10);

int MinimumOf(const Workload& workload) {
  const RunSpecPtr& spec = workload.active;
  if (!spec || (spec->instances == 1 && PoliciesOf(*spec).yields_to_drain))
    return 0;
  return CapacityOf(*spec).minimum_healthy;
}

// The available instances that neither a drain of the agent of `instance` nor
// another drain is about to stop.
int64_t AvailableElsewhere(const Workload& workload, const Instance& instance) {
  return std::ranges::count_if(workload.instances.all(), [&](const auto& each) {
    const Instance& other = each.second;
    return other.agent->id != instance.agent->id && IsDependable(other);
  });
}

// "resident" lets the drain stop the instance. It is marked first, so that two
// drains do not count on each other's instances.
absl::string_view ResidentDrainStateOf(const State& state,
                                       const Instance& instance) {
  const Workload& workload = *state.FindWorkload(instance.spec->id);
  if (MinimumOf(workload) == 0 || instance.unreachable_since) return "resident";
  if (AvailableElsewhere(workload, instance) < MinimumOf(workload))
    return "needed";
  return instance.move_requested ? "resident" : "staying";
}

std::string WhyNeeded(const State& state, const Instance& instance) {
  const Workload& workload = *state.FindWorkload(instance.spec->id);
  return absl::StrCat(
      "it cannot leave its volume, and minimumHealthCapacity needs ",
      MinimumOf(workload), " available on other agents, which have ",
      AvailableElsewhere(workload, instance), "; --now stops it anyway");
}

// True if `spec` shares one network namespace with a service that has a volume
// or a changed upload.
bool StaysWithPartner(const State& state, const RunSpec& spec) {
  const std::string name = NetworkOwnerOf(spec);
  const Workload* owner = state.FindWorkload(name.empty() ? spec.id : name);
  if (HasLocalData(spec) || owner == nullptr || !owner->active ||
      owner->active->instances != 1 || RunsOnEveryAgent(*owner->active))
    return false;
  return (!name.empty() &&
          (HasLocalData(*owner->active) || !HomesBySlot(*owner).empty())) ||
         std::ranges::any_of(SidecarsOf(state, owner->id),
                             [](const Workload* each) {
                               return !NamedVolumesOf(*each->active).empty() ||
                                      !HomesBySlot(*each).empty();
                             });
}

// Empty unless `instance` stays because of a changed upload of its own.
std::string FileOf(const State& state, const Instance& instance) {
  const Workload& workload = *state.FindWorkload(instance.spec->id);
  return StaysWithItsFiles(workload, instance)
             ? ChangedFileOn(workload, instance.agent->id)
             : "";
}

void NoteResident(const State& state, const Instance& instance,
                  wire::EvacuationReport& report) {
  const std::string& id = instance.spec->id;
  const std::string file = FileOf(state, instance);
  std::string cause = "it shares the network of a service with data";
  if (HasLocalData(*instance.spec)) cause = "its persistent volume is";
  if (!file.empty()) cause = "it has changed the uploaded " + file;
  report.add_notes(absl::StrCat(id, ": cannot move, because ", cause,
                                " on the agent; ", instance.id,
                                " is stopped last"));
  if (AvailableElsewhere(*state.FindWorkload(id), instance) > 0) return;
  report.add_notes(absl::StrCat(
      "warning: ", id, " will be down until the agent is reactivated",
      file.empty() ? ", or 'mesos volume move' has moved its data" : ""));
}

absl::string_view DrainStateOf(const State& state, const Instance& instance) {
  const Availability availability = instance.availability();
  if (availability == Availability::kStopping) return "stopping";
  if (RunsOnce(*instance.spec)) return "finishing";
  if (HasLocalData(*instance.spec))
    return ResidentDrainStateOf(state, instance);
  if (StaysWithPartner(state, *instance.spec) ||
      !FileOf(state, instance).empty())
    return "resident";
  if (availability == Availability::kFailing ||
      availability == Availability::kInactive) {
    return "failing";
  }
  return instance.move_requested ? "moving" : "staying";
}

bool IsConcerned(const wire::EvacuationRequest& request, const Agent& agent) {
  return std::ranges::count(request.agent_ids(), agent.id) > 0 ||
         (request.has_host_name() && (agent.hostname == request.host_name() ||
                                      agent.hostname == request.host_ip()));
}

// The current copies on the agents, by app, pod or named volume.
std::multimap<std::string, VolumeSeries> VolumesOf(
    const State& state, const wire::EvacuationRequest& request) {
  std::set<std::string> names;
  for (const auto& [id, each] : state.reservations) {
    if (IsConcerned(request, *each.agent)) names.insert(each.spec_id);
  }
  for (const auto& [id, each] : state.volume_copies) {
    if (IsConcerned(request, *each.agent)) names.insert(each.name);
  }
  std::multimap<std::string, VolumeSeries> found;
  for (const std::string& name : names) {
    for (VolumeSeries& series : SeriesOf(state, name)) {
      if (IsConcerned(request, *series.agent))
        found.emplace(name, std::move(series));
    }
  }
  return found;
}

// The running transfers whose targets are on the agents, and may become current
// at any moment.
std::vector<const records::Transfer*> ArrivalsOf(
    const State& state, const Transfers& transfers,
    const wire::EvacuationRequest& request) {
  std::vector<const records::Transfer*> found;
  for (const auto& [number, each] : transfers.all()) {
    if (each.has_finished_at() || each.switched()) continue;
    const std::string id = each.target().substr(0, each.target().find(','));
    const auto is_there = [&](const auto& copies) {
      return copies.contains(id) && IsConcerned(request, *copies.at(id).agent);
    };
    if (is_there(state.volume_copies) || is_there(state.reservations))
      found.push_back(&each);
  }
  return found;
}

// Volumes protect their host also from a principal that may not see them.
void ReportVolumes(const State& state, const wire::EvacuationRequest& request,
                   wire::EvacuationReport& report) {
  const bool named = !report.has_denial();
  for (const auto& [id, each] : state.volume_copies) {
    if (each.goal == VolumeCopy::Goal::kCurrent &&
        IsConcerned(request, *each.agent))
      report.add_volumes("named volume " + (named ? each.name : "of an app"));
  }
  for (const auto& [id, each] : state.reservations) {
    if (!each.spec || !IsConcerned(request, *each.agent)) continue;
    for (const VolumeSpec* volume : PersistentVolumesOf(*each.spec))
      report.add_persistence_ids(VolumeId(id, *volume, each.volume_ids.get()));
    if (each.goal == Reservation::Goal::kRelease ||
        each.copy != Reservation::Copy::kCurrent)
      continue;
    const std::string text =
        "persistent volume of " + (named ? each.spec_id : "an app");
    if (each.retained()) {
      report.add_notes(
          absl::StrCat("warning: the kept ", text,
                       ", which was deleted, stays on the host's disk"));
    } else {
      report.add_volumes(text);
    }
  }
}

// A changed upload protects its host as a volume does.
void ReportChangedFiles(const State& state,
                        const wire::EvacuationRequest& request,
                        wire::EvacuationReport& report) {
  const bool named = !report.has_denial();
  const bool has_volumes = !report.volumes().empty();
  for (const auto& [id, workload] : state.workloads) {
    for (const std::string& agent_id : request.agent_ids()) {
      const std::string path = ChangedFileOn(workload, agent_id);
      if (path.empty()) continue;
      report.add_volumes(named ? absl::StrCat("changed file ", path, " of ", id)
                               : "changed file of an app");
      if (has_volumes || report.has_file_advice()) continue;
      report.set_file_advice(
          named ? AdviceForWrittenFile(id, path,
                                       ObstaclesOfAgent(state, agent_id))
                : "see 'mesos status'");
    }
  }
}

// The available instances that are healthy, or have run for their minimum
// uptime.
int64_t CountProven(const Workload& workload, io::WallTime now) {
  return std::ranges::count_if(workload.instances.all(), [&](const auto& each) {
    const Instance& instance = each.second;
    if (instance.availability() != Availability::kAvailable &&
        instance.availability() != Availability::kLeaving)
      return false;
    const io::WallTime start =
        instance.tasks.front().started_at.value_or(instance.staged_at);
    // The clock of an earlier leader may have been ahead.
    return (HasHealthChecks(*instance.spec) &&
            !HasImageCheck(*instance.spec)) ||
           std::chrono::abs(now - start) >= MinUptimeOf(*instance.spec);
  });
}

// Its agent restarts it again and again, so it may look available at any
// moment. A service also crashes a few times while it waits for its database.
bool KeepsCrashing(const Instance& instance, io::WallTime now) {
  const TaskProcess& process = instance.tasks.front().process;
  return process.failures >= kCrashesOfLoop &&
         (!process.is_up() ||
          (instance.healthy() != true &&
           std::chrono::abs(now - process.restarted_at.value_or(now)) <
               kRunOfLoop));
}

bool IsFailing(const Context& context, const Workload& workload) {
  const io::WallTime now = context.clock.WallNow();
  if (!workload.instances.all().empty() &&
      std::ranges::all_of(workload.instances.all(), [&](const auto& each) {
        return KeepsCrashing(each.second, now);
      }))
    return true;
  if (CountProven(workload, now) >= workload.Wanted()) return false;
  return workload.suspended ||
         workload.instances.Count(Availability::kFailing) > 0 ||
         workload.backoff.TimeLeft(context.clock.Now() - kRecentFailure) >
             io::Duration::zero();
}

bool HasInstanceOn(const Workload& workload,
                   const wire::EvacuationRequest& request) {
  return std::ranges::any_of(workload.instances.all(), [&](const auto& each) {
    return std::ranges::count(request.agent_ids(), each.second.agent->id) > 0;
  });
}

bool IsMovable(const State& state, const Workload& workload) {
  return workload.active && IsReplicated(*workload.active) &&
         !HasLocalData(*workload.active) &&
         !StaysWithPartner(state, *workload.active);
}

// An app that fails anyway must not keep a host from its maintenance.
void ReportApps(const Context& context, const wire::EvacuationRequest& request,
                wire::EvacuationReport& report) {
  for (const auto& [id, workload] : context.state.workloads) {
    if (HasInstanceOn(workload, request) &&
        IsMovable(context.state, workload) && !IsFailing(context, workload))
      report.add_apps(id);
  }
}

// Such a replacement never takes over, so only the user can end the wait.
void WarnOfClosedPort(const Context& context, const Workload& workload,
                      wire::EvacuationReport& report) {
  const std::optional<ServiceVerdict> verdict =
      context.services->VerdictOn(workload);
  if (!verdict || !verdict->HasExpired()) return;
  const Instance* instance = context.state.FindByTask(verdict->task_id);
  if (instance == nullptr || !instance->awaits_ports) return;
  report.add_notes(absl::StrCat(
      "warning: ", workload.id, ": its replacement does not listen on port ",
      verdict->port,
      ", so the drain waits; repair the service, or repeat the drain with "
      "--now"));
}

// An upgradeStrategy may stop an instance before its replacement starts. One
// that lacks room can start when the agent is back, so the drain goes on.
void AwaitReplacements(const Context& context,
                       const wire::EvacuationRequest& request,
                       wire::EvacuationReport& report) {
  const io::Instant now = context.clock.Now();
  for (const std::string& id : request.apps()) {
    const Workload* workload = context.state.FindWorkload(id);
    if (workload == nullptr || !IsMovable(context.state, *workload)) continue;
    WarnOfClosedPort(context, *workload, report);
    if (HasInstanceOn(*workload, request)) continue;
    const int64_t proven = CountProven(*workload, context.clock.WallNow());
    if (proven >= workload->Wanted()) continue;
    const std::string line = absl::StrCat(
        id, ": ", proven, " of ", workload->Wanted(), " instances are up");
    const bool lacks_room =
        workload->queue && !workload->suspended &&
        proven >= workload->instances.Live() &&
        now - workload->queue->began >= kRoomTimeout &&
        workload->backoff.TimeLeft(now - kRoomTimeout) == io::Duration::zero();
    if (lacks_room && (proven > 0 || !request.retires())) {
      report.add_notes(absl::StrCat(
          "warning: ", line, ", and no other agent can take the rest",
          proven == 0 ? answers::kLeftDown : "", "; see ",
          problems::Advice(problems::Remedy::kExplainApp, id)));
      if (proven == 0) report.add_left_down(*report.notes().rbegin());
    } else if (report.waiting_size() < wire::kMaxEvacuationLines) {
      const std::string reason = WaitReason(context.state, *workload, now);
      report.add_waiting(
          absl::StrCat(line, reason.empty() ? "" : "; ", reason));
    }
  }
}

std::string NameOfHost(const AgentTable& agents, const std::string& hostname) {
  for (const auto& [id, known] : agents.all()) {
    if (known.agent->hostname == hostname) return known.agent->name();
  }
  return hostname;
}

// Returns true if the move has succeeded.
bool ReportMove(const AgentTable& agents, const records::Transfer& move,
                bool retires, wire::EvacuationReport& report) {
  std::string name = move.volume();
  if (!move.companions().empty())
    absl::StrAppend(&name, " (with ", absl::StrJoin(move.companions(), ", "),
                    ")");
  if (!move.has_finished_at()) {
    report.add_waiting(absl::StrCat(name, ": ", move.step()));
    return false;
  }
  const std::string from = NameOfHost(agents, move.from());
  if (move.has_undone_by()) {
    report.add_notes(absl::StrCat(name, " is moving back to ", from));
  } else if (move.switched()) {
    report.add_notes(absl::StrCat(
        name, " is now on ", NameOfHost(agents, move.to()),
        ". Its former data stays on ", from, " for a time",
        problems::AdviceUnless(
            {.silent_host = retires || agents.IsSilent(move.source_agent())},
            "; once that host is active, $ returns to it",
            problems::Remedy::kReturnToCopy, move.volume(), move.source())));
  }
  if (move.state() == move.SUCCEEDED) return true;
  report.set_error(absl::StrCat("the move of ", name, " failed while ",
                                move.step(), ": ", move.error()));
  *report.mutable_codes() = move.codes();
  return false;
}

}  // namespace

std::vector<DrainingInstance> Evacuations::InstancesOn(
    const std::string& agent_id) const {
  const State& state = context_.state;
  std::vector<DrainingInstance> found;
  for (const auto& [id, workload] : state.workloads) {
    std::optional<std::string> reason;
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      if (instance.agent->id != agent_id || RunsOnEveryAgent(*instance.spec))
        continue;
      if (!reason) reason = WaitReason(state, workload, context_.clock.Now());
      const absl::string_view drain_state = DrainStateOf(state, instance);
      found.push_back(
          {&instance, drain_state,
           drain_state == "needed" ? WhyNeeded(state, instance) : *reason});
    }
  }
  return found;
}

void Evacuations::SetDraining(const std::string& agent_id, bool draining) {
  for (const auto& [instance, state, reason] : InstancesOn(agent_id)) {
    if (draining && (state == "resident" ||
                     (HasLocalData(*instance->spec) && state != "staying")))
      continue;
    maintenance_.SetMoveRequested(
        *context_.state.WorkloadOf(*instance).instances.Find(instance->id),
        draining);
  }
}

// A drain begins with an inspection, which must know the latest changed files.
void Evacuations::OnRequest(const Request& request) {
  if (request.action() != Request::INSPECT) return Answer(request);
  written_files_.RefreshOn(
      {request.agent_ids().begin(), request.agent_ids().end()},
      [this, request] { Answer(request); });
}

void Evacuations::Answer(const Request& request) {
  Report report;
  report.set_poll(request.poll());
  std::optional<std::string> principal;
  if (request.has_principal()) principal = request.principal();
  const absl::Status allowed =
      hooks_.authorize ? hooks_.authorize(principal)
                       : absl::UnauthenticatedError("it has no API");
  if (!allowed.ok()) {
    report.set_denial(std::string(allowed.message()));
    report.set_unknown_principal(absl::IsUnauthenticated(allowed));
  }
  if (!request.has_action()) {
    report.set_error("Marathon is older than the masters; upgrade it");
  } else if (allowed.ok() || request.action() == Request::INSPECT) {
    Act(request, report);
  }
  // The master kills what the report does not protect, so it must be current.
  context_.journal.ConfirmLeadership();
  calls_.Send(
      PrivateMessage(kToMaster, wire::kEvacuation, report.SerializeAsString()));
}

void Evacuations::Act(const Request& request, Report& report) {
  switch (request.action()) {
    case Request::INSPECT:
      if (!report.has_denial()) ReportApps(context_, request, report);
      for (const auto* each : ArrivalsOf(context_.state, transfers_, request))
        report.add_volumes("target of the transfer " + each->id());
      ReportVolumes(context_.state, request, report);
      return ReportChangedFiles(context_.state, request, report);
    case Request::MOVE_VOLUMES:
      return MoveVolumes(request, report);
    case Request::MOVE_INSTANCES:
      ReportApps(context_, request, report);
      for (const std::string& id : request.agent_ids())
        MoveInstances(id, report);
      return AwaitReplacements(context_, request, report);
    case Request::STOP_INSTANCES:
    case Request::STOP_PLACED_INSTANCES:
      for (const std::string& id : request.agent_ids())
        StopInstances(id, request.action() != Request::STOP_INSTANCES, report);
      return;
    case Request::WITHDRAW:
      return Withdraw(request);
    case Request::RETIRE_BALANCER:
      // A balancer is named after its machine, which may have joined under
      // another name. It may also have reported no address.
      absl::Status retired =
          hooks_.retire_balancer(request.host_name() + "-external");
      retired.Update(hooks_.retire_balancer(request.host_ip()));
      if (!retired.ok()) report.set_error(std::string(retired.message()));
  }
}

void Evacuations::MoveInstances(const std::string& agent_id, Report& report) {
  SetDraining(agent_id, true);
  std::map<std::string, std::pair<int, std::string>> apps;
  for (const auto& [instance, state, reason] : InstancesOn(agent_id)) {
    const std::string& id = instance->spec->id;
    // An instance that is merely unhealthy may recover, so it is awaited too.
    if (state != "resident" && !HasLocalData(*instance->spec) &&
        !RunsOnce(*instance->spec) &&
        KeepsCrashing(*instance, context_.clock.WallNow())) {
      if (report.notes_size() < wire::kMaxEvacuationLines)
        report.add_notes(absl::StrCat("warning: ", id,
                                      " keeps crashing, so it is stopped "
                                      "without waiting for a replacement"));
    } else if (state != "resident") {
      ++apps[id].first;
      apps[id].second = reason;
    } else if (report.notes_size() < wire::kMaxEvacuationLines) {
      NoteResident(context_.state, *instance, report);
    }
  }
  for (const auto& [id, app] : apps) {
    if (report.waiting_size() >= wire::kMaxEvacuationLines) break;
    const auto& [count, reason] = app;
    report.add_waiting(absl::StrCat(id, ": ", count, " left on the agent",
                                    reason.empty() ? "" : "; ", reason));
  }
}

void Evacuations::StopInstances(const std::string& agent_id, bool spares_global,
                                Report& report) {
  const auto remaining = [&] {
    std::vector<Instance*> all = maintenance_.InstancesOn(agent_id);
    std::erase_if(all, [&](const Instance* each) {
      return spares_global && RunsOnEveryAgent(*each->spec);
    });
    return all;
  };
  maintenance_.StopNext(remaining());
  for (const Instance* each : remaining()) {
    if (each->condition() < Condition::kKilling &&
        report.waiting_size() < wire::kMaxEvacuationLines)
      report.add_waiting(each->spec->id + ": waiting for its last requests");
  }
}

// The volumes move one at a time, since one move may take several along.
void Evacuations::MoveVolumes(const Request& request, Report& report) {
  VolumeMoves& moves = volume_moves_[request.operation()];
  moves.expiry = context_.clock.RunAfter(
      kVolumeMovesMemory, [this, key = request.operation()] {
        volume_moves_.erase(volume_moves_.find(key));
      });
  for (const uint64_t number : moves.transfers) {
    const auto move = transfers_.all().find(number);
    if (move != transfers_.all().end() &&
        !ReportMove(context_.state.agents, move->second, request.retires(),
                    report))
      return;
  }
  const auto volumes = VolumesOf(context_.state, request);
  if (volumes.empty()) {
    for (const auto* each : ArrivalsOf(context_.state, transfers_, request))
      report.add_waiting(absl::StrCat(
          each->volume(), ": waiting for the transfer ", each->id()));
    return;
  }
  const auto& [name, series] = *volumes.begin();
  const records::Transfer* move = transfers_.UnfinishedOf(series.id);
  if (move != nullptr && move->kind() != move->MOVE) {
    return report.add_waiting(
        absl::StrCat(name, ": waiting for the transfer ", move->id()));
  }
  if (!series.has_data)
    return report.add_waiting(name + ": the volume is still being created");
  if (move == nullptr) {
    records::Transfer wanted;
    wanted.set_kind(wanted.MOVE);
    wanted.set_volume(name);
    move = &transfers_.Add(std::move(wanted), series);
  }
  moves.transfers.push_back(move->number());
  ReportMove(context_.state.agents, *move, request.retires(), report);
}

void Evacuations::Withdraw(const Request& request) {
  for (const std::string& id : request.agent_ids()) SetDraining(id, false);
  const auto moves = volume_moves_.extract(request.operation());
  if (!moves || moves.mapped().transfers.empty()) return;
  const auto move = transfers_.all().find(moves.mapped().transfers.back());
  if (move != transfers_.all().end() && !move->second.has_finished_at())
    transfers_.Cancel(move->second);
}

}  // namespace quorate::marathon
