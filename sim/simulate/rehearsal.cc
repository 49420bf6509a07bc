#include "sim/simulate/rehearsal.h"

#include <algorithm>
#include <set>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/chronos/leader.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/engine/engine.h"
#include "io/status_macros.h"
#include "sim/simulate/inspection.h"
#include "sim/simulate/report/verdicts.h"
#include "sim/simulate/report/wording.h"

namespace quorate::whatif {
namespace {

constexpr io::Duration kTick = std::chrono::seconds(1);
// Longer than the pauses between the steps of a drain or an upgrade.
constexpr io::Duration kQuietTime = std::chrono::seconds(5);

std::string DurationText(io::Duration time) {
  return TimeText(std::chrono::duration<double>(time).count());
}

std::string TimesAssumption(const Snapshot& snapshot, const TaskTimes& times) {
  const bool measures = !snapshot.timings.empty();
  const auto phrase = [&](std::optional<io::Duration> given,
                          io::Duration usual) {
    if (given || !measures) return "in " + DurationText(given.value_or(usual));
    return "as fast as in the export (or in " + DurationText(usual) + ")";
  };
  return absl::StrCat(
      "Agents are stand-ins, on which no program runs and no task fails. Tasks "
      "start ",
      phrase(times.start, TaskTimes::kDefaultStart), ", pass health checks ",
      phrase(times.health, TaskTimes::kDefaultHealth), " and stop in ",
      DurationText(StandInAgent::kStopTime),
      ", or at the end of a grace period that they set");
}

std::string ServersAssumption(const Snapshot& snapshot) {
  const ServerGroup& masters = snapshot.servers.masters;
  std::string text = "The cluster has " + Counted(snapshot.masters, "master");
  if (const int down = masters.Count(Server::State::kDown))
    absl::StrAppend(&text, ", ", down, " of them down");
  if (const int unknown = masters.Count(Server::State::kUnknown))
    absl::StrAppend(&text, ", ", unknown, " of them not in the export");
  return text +
         ". A server is lost with its host, or with a zone that the export "
         "gives it, and is spared otherwise. Marathon and Chronos fail over at "
         "once";
}

std::string MinimumAssumption(const Minimum& minimum) {
  std::vector<std::string> parts;
  for (const auto& [id, rule] : minimum.rules()) {
    parts.push_back(absl::StrCat(rule.number, rule.is_percent ? "%" : "",
                                 " for ",
                                 id == marathon::kRootId ? "each app" : id));
  }
  return absl::StrCat("The minimum of healthy instances is ",
                      absl::StrJoin(parts, ", "), " (--minimum)");
}

bool HasOtherFrameworks(const Snapshot& snapshot) {
  return std::ranges::any_of(snapshot.agents, [](const AgentSeed& agent) {
    return std::ranges::any_of(agent.tasks, [](const TaskSeed& task) {
      const std::string& id = task.listing.framework_id().value();
      return id != kMarathonId && id != kChronosId;
    });
  });
}

// True if `app` may owe its minimum to instances that became healthy only in
// the copy. The real ones may be unable to start.
bool ReliesOnAssumedInstances(const Snapshot& snapshot, const AppResult& app) {
  const auto exported = snapshot.incomplete_apps.find(app.id());
  if (exported == snapshot.incomplete_apps.end() ||
      app.verdict() == BELOW_MINIMUM) {
    return false;
  }
  const int healthy = exported->second;
  const int lost = app.before() - static_cast<int>(app.fewest().low());
  return std::max(healthy - lost, 0) < std::min(app.minimum(), healthy);
}

// A group that is deployed without one of its apps deletes that app.
void JudgeDeletion(const Minimum& minimum, AppResult& app) {
  const int least = minimum.Of(app.id(), app.before());
  if (least == 0) return;
  app.set_minimum(least);
  app.set_verdict(BELOW_MINIMUM);
  app.set_reason(absl::StrCat("a deployment deletes it; --minimum=", app.id(),
                              "=0 accepts that"));
}

}  // namespace

Report NewReport(const Snapshot& snapshot, const RehearsalOptions& options,
                 const std::vector<Event>& events) {
  Report report;
  report.set_cluster(snapshot.name);
  report.set_exported_at(absl::FormatTime(
      "%Y-%m-%d %H:%M UTC",
      absl::FromUnixNanos(snapshot.time.time_since_epoch().count()),
      absl::UTCTimeZone()));
  report.set_agents(snapshot.agents.size());
  report.set_tasks(snapshot.task_count);
  report.set_apps(snapshot.app_count);
  report.set_jobs(snapshot.job_periods.size());
  for (const std::string& gap : snapshot.gaps) report.add_gaps(gap);
  report.add_assumptions(MinimumAssumption(options.minimum));
  report.add_assumptions(TimesAssumption(snapshot, options.times));
  report.add_assumptions(
      "The network does not fail, and --acls, --rights and --max_file_bytes "
      "refuse nothing. Load balancers, DNS, certificates and backups of "
      "volumes are not simulated");
  report.add_assumptions(ServersAssumption(snapshot));
  if (!snapshot.job_periods.empty()) {
    report.add_assumptions(absl::StrCat(
        "Only runs within the simulated time count (--wait). Each takes ",
        options.times.run ? DurationText(*options.times.run)
                          : "as long as the job's recent ones, if it had any"));
  }
  if (HasOtherFrameworks(snapshot)) {
    report.add_assumptions("Other frameworks keep their tasks and launch none");
  }
  for (const auto& text : snapshot.assumptions) report.add_assumptions(text);
  for (const Event& event : events) {
    const auto* deploy = std::get_if<Event::Deploy>(&event.action);
    if (deploy == nullptr) continue;
    report.add_assumptions(event.text +
                           ": new versions work and start as fast as the old "
                           "ones, and one-shot steps succeed");
    for (const std::string& text : deploy->ignored)
      report.add_assumptions(text);
  }
  for (const auto& [id, healthy] : snapshot.incomplete_apps) {
    report.add_assumptions(absl::StrCat(
        id, " had ", Counted(healthy, "healthy instance"),
        "; the missing ones start before the first event if they fit"));
  }
  return report;
}

Rehearsal::Rehearsal(const Snapshot& snapshot, RehearsalOptions options,
                     uint64_t seed)
    : snapshot_(snapshot),
      options_(std::move(options)),
      ledger_(
          snapshot, options_.times, seed,
          [this] { return cluster_.world().now(); },
          [this](const std::string& id) -> marathon::RunSpecPtr {
            if (!started_) return nullptr;
            return cluster_.marathon().state().catalog.FindSpec(id);
          }),
      cluster_(snapshot, options_.all_masters ? snapshot.masters : 1, seed,
               ledger_),
      operator_(cluster_) {}

absl::Status Rehearsal::Start() {
  if (options_.times.worst_case && snapshot_.guesses_accepted_roles) {
    cluster_.marathon_options().engine.default_accepted_resource_roles = {"*"};
    outcome_.add_guesses("Marathon's --default_accepted_resource_roles");
  }
  RETURN_IF_ERROR(cluster_.Start());
  started_ = true;
  const auto exported = ledger_.timelines();
  // The events must fall anywhere between two pings of the master.
  const auto random = cluster_.world().NewRandom("first event");
  RETURN_IF_ERROR(
      RunFor(random->Between({}, snapshot_.master.agent_ping_timeout)));
  RETURN_IF_ERROR(Settle(kQuietTime));
  CompareWithExport(exported);
  ledger_.Reset();
  start_ = cluster_.world().now();
  jobs_before_ = JobsOf(cluster_);
  for (const auto& [name, job] : cluster_.chronos().engine().table().jobs())
    jobs_before_[name].set_waiting(job.CountRuns(chronos::Run::QUEUED));
  room_before_ = RoomOf(cluster_);
  return absl::OkStatus();
}

// A copy that loses instances without any event is not faithful.
void Rehearsal::CompareWithExport(
    const std::map<std::string, Ledger::Timeline>& exported) {
  for (const auto& [id, timeline] : exported) {
    const Ledger::Point& now = ledger_.timelines().at(id).back();
    if (now.healthy >= std::min(timeline.back().healthy, now.wanted)) continue;
    outcome_.add_gaps(
        absl::StrCat(id, " lost instances before the first event"));
  }
}

absl::Status Rehearsal::Play(const std::vector<Event>& events) {
  if (events.empty()) return absl::OkStatus();
  auto pending = LastWaits(events) - events.begin();
  for (const Event& event : events) {
    ledger_.timer().set_events_pending(--pending > 0);
    const double time = SecondsAt(cluster_.world().now());
    const Operator::Result agents = std::visit(
        [this](const auto& action) {
          if constexpr (std::is_same_v<decltype(action), const Event::Wait&>) {
            return Do(action);
          } else {
            return operator_.Do(action);
          }
        },
        event.action);
    if (!agents.ok() && options_.times.worst_case) {
      outcome_.add_problems(absl::StrCat("'", event.text, "' fails (",
                                         agents.status().message(), ")"));
      continue;
    }
    if (!agents.ok()) {
      return {agents.status().code(),
              absl::StrCat(event.text, ": ", agents.status().message())};
    }
    ledger_.OnState(cluster_.marathon().state());
    Outcome::Mark& mark = *outcome_.add_events();
    mark.set_time(time);
    mark.set_text(*agents == 0 ? event.text
                               : absl::StrCat(event.text, " (",
                                              Counted(*agents, "agent"), ")"));
  }
  // An offer that Marathon has declined returns within this time.
  return Settle(snapshot_.marathon.engine.decline_offer_duration + kQuietTime);
}

Operator::Result Rehearsal::Do(const Event::Wait& event) {
  RETURN_IF_ERROR(RunFor(event.time));
  return 0;
}

// A rollback changes the catalog without an event, and before it kills.
absl::Status Rehearsal::RunFor(io::Duration time) {
  const marathon::State& state = cluster_.marathon().state();
  cluster_.world().RunUntil(
      [&] {
        ledger_.OnState(state);
        return false;
      },
      time);
  return cluster_.status();
}

absl::Status Rehearsal::Settle(io::Duration wait_limit) {
  const sim::World& world = cluster_.world();
  const io::Instant deadline = world.now() + options_.limit;
  io::Instant in_motion = world.now();
  while (world.now() < deadline) {
    RETURN_IF_ERROR(RunFor(kTick));
    if (IsInMotion(cluster_) || world.now() < ledger_.last_start())
      in_motion = world.now();
    const io::Duration quiet =
        world.now() - std::max(in_motion, ledger_.last_change());
    if (quiet >= wait_limit ||
        (quiet >= kQuietTime && !HasWaitingWork(cluster_) &&
         operator_.UnfinishedDrains().empty())) {
      return absl::OkStatus();
    }
  }
  outcome_.add_gaps(absl::StrCat("the cluster is still changing after ",
                                 DurationText(options_.limit), " (--limit)"));
  return absl::OkStatus();
}

std::vector<std::string> Rehearsal::ValuesOf(const std::string& field) {
  std::set<std::string> values = cluster_.servers().ValuesOf(field);
  for (const SimulatedCluster::Agent& agent : cluster_.agents()) {
    const std::string* value = agent.seed.fields->Field(field);
    if (agent.program != nullptr && value != nullptr)
      values.insert(field == "hostname" ? agent.seed.fields->name() : *value);
  }
  return {values.begin(), values.end()};
}

double Rehearsal::SecondsAt(io::Instant time) const {
  const auto millis = (time - start_) / std::chrono::milliseconds(1);
  return std::max(static_cast<double>(millis) / 1000, 0.0);
}

absl::StatusOr<Outcome> Rehearsal::Judge() {
  for (const auto& [id, rule] : options_.minimum.rules()) {
    const auto within = [&](const auto& entry) {
      return marathon::IsWithin(entry.first, id);
    };
    if (id != marathon::kRootId &&
        std::ranges::none_of(ledger_.timelines(), within)) {
      return absl::InvalidArgumentError(
          absl::StrCat("--minimum: no simulated app is or lies within ", id));
    }
  }
  Outcome outcome = outcome_;
  outcome.set_seconds(SecondsAt(cluster_.world().now()));
  JudgeJobs(outcome);
  JudgeRoom(outcome);
  for (VolumeResult& volume : UnavailableVolumes(cluster_)) {
    *outcome.add_volumes() = std::move(volume);
  }
  if (operator_.drained_at() && operator_.UnfinishedDrains().empty())
    outcome.set_drained_at(SecondsAt(*operator_.drained_at()));
  ListProblems(outcome);
  ListGuesses(outcome);
  JudgeApps(outcome);
  JudgeOutcome(outcome);
  RETURN_IF_ERROR(cluster_.status());
  return outcome;
}

void Rehearsal::JudgeApps(Outcome& outcome) {
  for (const auto& [id, timeline] : ledger_.timelines()) {
    const auto* workload = cluster_.marathon().state().FindWorkload(id);
    const bool deploying = workload && !workload->deployment_id.empty();
    if (timeline.size() == 1 && !deploying &&
        timeline[0].healthy >= timeline[0].wanted) {
      continue;
    }
    AppResult& app = *outcome.add_apps();
    app.set_id(id);
    for (const Ledger::Point& point : timeline) {
      AppResult::Point& added = *app.add_timeline();
      added.set_time(SecondsAt(point.time));
      added.set_healthy(point.healthy);
      added.set_wanted(point.wanted);
    }
    JudgeApp(options_.minimum, outcome.seconds(), deploying, app);
    if (!cluster_.marathon().state().catalog.FindSpec(id)) {
      JudgeDeletion(options_.minimum, app);
    }
    if (ReliesOnAssumedInstances(snapshot_, app)) {
      outcome.add_gaps(absl::StrCat(
          id,
          " keeps its minimum only if the instances that it lacked in the "
          "export have started"));
    }
  }
  outcome.set_unaffected_apps(static_cast<int>(ledger_.timelines().size()) -
                              outcome.apps_size());
  std::map<std::string, std::string> quota_reasons;
  for (AppResult& app : *outcome.mutable_apps()) {
    if (app.has_recovered_at() || !cluster_.status().ok()) continue;
    app.set_reason(WhyIncomplete(cluster_, app.id(), quota_reasons));
  }
}

void Rehearsal::JudgeJobs(Outcome& outcome) {
  outcome.set_runs_succeeded(0);
  for (auto& [name, job] : JobsOf(cluster_)) {
    const JobResult& before = jobs_before_[name];
    job.set_succeeded(job.succeeded() - before.succeeded());
    job.set_missed(job.missed() - before.missed());
    job.set_failed(job.failed() - before.failed());
    job.set_waiting(std::max<int64_t>(job.waiting() - before.waiting(), 0));
    // An endless run overlaps with the next ones, whatever the events are.
    if (ledger_.timer().IsEndless(name)) job.set_missed(0);
    outcome.set_runs_succeeded(outcome.runs_succeeded() + job.succeeded());
    if (job.missed() + job.failed() + job.waiting() > 0) {
      *outcome.add_jobs() = std::move(job);
    }
  }
}

void Rehearsal::JudgeRoom(Outcome& outcome) {
  std::map<std::string, Room> rooms = RoomOf(cluster_);
  for (const char* name : {"cpus", "mem", "disk", "gpus"}) {
    Room& room = rooms[name];
    const Room& before = room_before_[name];
    if (room.total() == 0 && before.total() == 0) continue;
    room.set_resource(name);
    room.set_total_before(before.total());
    room.set_free_before(before.free());
    *outcome.add_room() = std::move(room);
  }
}

void Rehearsal::ListGuesses(Outcome& outcome) {
  for (const std::string& id : ledger_.unproven_starts()) {
    outcome.add_gaps(absl::StrCat(
        id,
        " gets new instances only if its current version works, but all "
        "its working instances have an earlier one"));
  }
  if (!options_.times.worst_case) return;
  const std::vector<std::string> doubts = cluster_.servers().Doubts();
  if (!doubts.empty()) outcome.add_problems("a quorum is lost");
  for (const std::string& text : doubts) outcome.add_guesses(text);
  for (const auto& text : ledger_.timer().guesses()) outcome.add_guesses(text);
}

void Rehearsal::ListProblems(Outcome& outcome) {
  const Servers& servers = cluster_.servers();
  for (const auto& [name, group] : {std::pair("ZooKeeper", &servers.zookeeper),
                                    std::pair("Marathon", &servers.marathon),
                                    std::pair("Chronos", &servers.chronos)}) {
    if (!group->HasQuorum())
      outcome.add_problems(absl::StrCat(name, " has no quorum"));
  }
  if (!cluster_.HasQuorum()) {
    outcome.add_problems(
        "the masters have no quorum, so no task can be started or replaced");
  }
  for (const std::string& drain : operator_.UnfinishedDrains()) {
    outcome.add_problems(drain);
  }
  for (const auto& ended : cluster_.marathon().state().outcomes) {
    if (ended.result != marathon::DeploymentOutcome::Result::kFailed) continue;
    outcome.add_problems(
        absl::StrCat("a deployment fails",
                     ended.rollback_id.empty() ? "" : " and is rolled back",
                     " (", ended.reason, ")"));
  }
  for (const auto& [id, count] : ledger_.foreign_losses()) {
    outcome.add_problems(absl::StrCat(
        snapshot_.frameworks.at(id).name(), " loses ", Counted(count, "task"),
        ", and what it does then is not simulated"));
  }
}

}  // namespace quorate::whatif
