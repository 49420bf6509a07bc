#include "sim/user/model/phases.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/master/state/cluster.h"
#include "sim/user/model/advice.h"
#include "sim/user/model/history.h"
#include "sim/user/model/reports.h"
#include "sim/user/model/shown_state.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// This also covers the longest delay of a restart.
constexpr io::Duration kRecoveryTime = 120s;
// A framework subscribes again, and learns what has happened.
constexpr io::Duration kTimeToCatchUp = 6s;

template <typename Server>
bool HasMajority(Model& m, const std::vector<Server*>& servers) {
  return servers.size() > 1 || !m.stack.faults.IsLost(*servers[0]);
}

// Names a program that is not lost and does not yet work, or returns "".
std::string FindUnrecovered(Model& m) {
  for (const Node* node : m.stack.product.nodes) {
    if (!m.stack.faults.IsLost(*node) && !node->running()) return node->name();
  }
  return FindUnconnected(m);
}

// Ends the episodes and the curable defects.
void Cure(Model& m) {
  bool has_cured = !std::exchange(m.programs.episodes, {}).empty();
  for (Project& project : m.projects) {
    project.HasLately([&](const std::string& name, const Service& service) {
      if (project.IsDefective(service) &&
          !project.ContainerOf(service).is_incurable)
        project.ailing.insert(name);
      // Such a service is not restarted after its last failure.
      const bool could_not_start =
          m.IsObstructed({Condition::kNoRegistry, Condition::kNoSecret}) &&
          !project.steady.contains(name);
      if ((project.ailing.contains(name) || could_not_start) &&
          project.ReleaseOf(service).restart == "on-failure:3") {
        project.changing.insert(name);
        project.halfway.insert(name);
      }
      return false;
    });
    for (auto& [number, release] : project.releases) {
      if (release.defect == Defect::kNone || release.is_incurable) continue;
      release.defect = Defect::kNone;
      release.may_have_worked = true;
      project.unverified_job = 0;
    }
    has_cured |= !std::exchange(project.ailing, {}).empty();
  }
  // A process that was sick a moment ago may still be restarted.
  if (has_cured) m.stack.world.RunFor(15s);
}

// The repairs that need every host wait for a checkpoint.
void Repair(Model& m) {
  Cure(m);
  for (size_t i = 0; i < m.repairs.size();) {
    const auto [obstacle, repair] = m.repairs[i];
    if (m.stack.faults.lasting() &&
        obstacle.value_or(Condition::kDrain) == Condition::kDrain) {
      ++i;
      continue;
    }
    repair();
    if (obstacle) m.obstructed_at = m.now();
    m.repairs.erase(m.repairs.begin() + static_cast<ptrdiff_t>(i));
  }
}

// The user follows the remedy of a problem, but only a defect justifies one.
void ReplaceStuckDeployment(Model& m, Project& project) {
  const bool has_defect =
      project.HasLately([&](const std::string&, const Service& each) {
        return project.IsDefective(each);
      });
  if (!has_defect || !IsStuck(m, project)) return;
  State file = project.file;
  for (const auto& [name, service] : project.file)
    Renew(m, project, file, name).has_canary = false;
  CompleteFile(m, project, file);
  Deploy(m, project, file, /*forces=*/true);
}

std::string FindUnfinishedWork(Model& m, Project& project,
                               const std::set<std::string>& begun) {
  if (!Observe(m, project)) {
    if (!PromoteCanaries(m, project)) ReplaceStuckDeployment(m, project);
    return json::ToText(m.Ask("/v2/quorate/apps/" + project.name));
  }
  const json::Value all = m.Ask("/v2/quorate/transfers/" + project.name);
  // A schedule may begin another backup at any time.
  for (const json::Value& each : all["transfers"].items()) {
    if (each["finishedAt"].is_null() &&
        (each["kind"].AsString() != "backup" ||
         begun.contains(std::string(each["id"].AsString()))))
      return json::ToText(each);
  }
  return "";
}

void AwaitWork(Model& m, Project& project) {
  const json::Value all = m.Ask("/v2/quorate/transfers/" + project.name);
  std::set<std::string> begun;
  for (const json::Value& each : all["transfers"].items())
    begun.emplace(each["id"].AsString());
  m.checks.Await("all deployments and transfers end", 25min,
                 [&] { return FindUnfinishedWork(m, project, begun); });
}

// A backup of one volume may have been restored away from the other.
void JoinVolumes(Model& m, const Volume& volume) {
  if (volume.without_log.empty() || !volume.writer->ended) return;
  const json::Value shown = m.Ask("/v2/quorate/apps" + volume.app);
  if (!absl::StrContains(json::ToText(shown), "bring them together")) return;
  for (const json::Value& copy : m.Copies(volume.name + "-log")) {
    if (copy["state"].AsString() != "idle") continue;
    m.Run(absl::StrCat("volume move ", volume.name,
                       " --to=", copy["host"].AsString()));
  }
}

void CheckCopies(Model& m, Volume& volume) {
  Inspect(m, volume);
  volume.may_be_missing &= volume.writer->ended.has_value();
  volume.requested = volume.may_be_missing ? Rows{0} : Rows{};
  volume.latest_is_requested = volume.may_be_given_up = false;
  volume.is_in_service_restore = false;
  Rows lost = volume.replaced;
  lost.erase(0);
  if (lost.empty() || m.Knob("steps-expiry") != 0) return;
  for (const json::Value& copy : m.Copies(volume.name))
    lost.erase(m.data.RowOfCopy(copy).value_or(0));
  m.checks.Always("a restore keeps the data that it replaces", lost.empty(),
                  volume.name);
}

void CorrectProject(Model& m, Project& project) {
  State file = project.state;
  for (const auto& [name, service] : project.state) {
    if (project.IsDefective(service) || project.changing.contains(name))
      Renew(m, project, file, name).has_canary = false;
  }
  if (file == project.state) return;
  // Any file replaces these, and would then wait at their canaries.
  for (const std::string& name : project.labelled_pods) {
    if (file.contains(name) && project.ReleaseOf(file.at(name)).has_canary)
      Renew(m, project, file, name).has_canary = false;
  }
  CompleteFile(m, project, file);
  const bool may_be_refused =
      m.evidence.Now({Condition::kApart}, project.IdOf(""));
  const bool has_succeeded = Deploy(m, project, file);
  m.checks.Always("a correct file repairs any project",
                  has_succeeded || may_be_refused);
  Checkpoint(m);
}

void RestartLeaders(Model& m) {
  Product& product = m.stack.product;
  // A process that has just started is not yet shown as ready, and a host that
  // has just returned is still shown as silent.
  m.stack.world.RunFor(
      std::max<io::Duration>(m.stack.instances.last_change() + 10s - m.now(),
                             m.checks.IsCalmSince(m.now() - 10s) ? 0s : 10s));
  // No kept volume may expire between the two readings.
  if (m.Knob("steps-expiry") != 0 && m.has_transfers)
    m.stack.world.RunFor(kShortRetention + kPeriod);
  // These waits outlast a cancelled deployment, or the cause of a failure.
  m.checks.Await("every wait of an instance ends", kRecoveryTime, [&] {
    const std::string apps = json::ToText(m.Ask("/v2/quorate/apps"));
    const bool is_waiting = absl::StrContains(apps, "does not listen") ||
                            absl::StrContains(apps, "not yet listening") ||
                            absl::StrContains(apps, "not yet up for") ||
                            absl::StrContains(apps, " is starting") ||
                            absl::StrContains(apps, " are starting") ||
                            absl::StrContains(apps, " delayed for ");
    return is_waiting ? apps : "";
  });
  // Marathon records a late success some seconds after the last port opens.
  if (std::ranges::any_of(m.programs.running, [&](const auto& each) {
        return each.second.since > m.now() - 3s;
      }))
    m.stack.world.RunFor(3s);
  const std::string changes = ChangesAfter(m.stack, m.client, m.random(), [&] {
    std::vector<Node*> left = {product.cluster.Leader(),
                               product.marathon.Leader(),
                               product.chronos.Leader(), &m.AnyHost()};
    for (std::erase(left, nullptr); !left.empty();
         m.stack.world.RunFor(m.Draw(0, 1500) * 1ms)) {
      Node* const next = m.OneOf(left);
      m.Restart(*next);
      std::erase(left, next);
    }
    Recover(m);
  });
  m.checks.Always("a restart changes nothing that was shown", changes.empty(),
                  changes);
}

std::string FindIdleSchedule(Model& m, io::Instant since) {
  for (const auto& [name, volume] : m.data.volumes) {
    const Project& project = m.ProjectOf(name);
    if (!project.steady.contains(NameOf(volume.app))) continue;
    // A deleted volume gets no backups.
    if (volume.writer->ended &&
        (volume.may_be_missing ||
         (volume.is_persistent && !project.state.contains(NameOf(name)))))
      continue;
    if (volume.is_scheduled && volume.backups.back().began < since)
      return name + " gets no backup";
    if (m.data.scheduled_projects.contains(project.name) &&
        !volume.writer->ended && m.data.backed_up_at[volume.app] < since)
      return "the schedule of its project leaves out " + volume.app;
  }
  if (AreJobsPaused(m)) return "";
  for (const auto& [name, job] : m.jobs) {
    if (!job.releases.contains(0) && job.last_run < since)
      return name + " does not run";
  }
  for (const Project& project : m.projects) {
    const auto job = project.state.find(kScheduled);
    if (job == project.state.end() || job->second.replicas == 0 ||
        !project.HasWorkedVersion())
      continue;
    if (std::ranges::none_of(m.stack.instances.history(),
                             [&](const Instance& run) {
                               return run.app == project.JobName() &&
                                      run.revision == job->second.release &&
                                      run.started >= since;
                             }))
      return project.JobName() + " does not run";
  }
  return "";
}

}  // namespace

std::string FindUnconnected(Model& m) {
  Product& product = m.stack.product;
  const Faults& faults = m.stack.faults;
  MasterNode* const master = product.cluster.Leader();
  if (master == nullptr || faults.IsLost(*master)) return "no master leads";
  for (const FrameworkHostGroup* group :
       {&product.marathon, &product.chronos}) {
    if (HasMajority(m, group->instances()) &&
        (group->Leader() == nullptr || faults.IsLost(*group->Leader())))
      return group->instances()[0]->options().name + " has no leader";
  }
  for (AgentNode* agent : product.cluster.agents()) {
    const master::Agent* const known =
        master->role()->cluster().FindAgent(agent->id());
    if (!faults.IsLost(*agent) &&
        (known == nullptr || !known->connected() || agent->role() == nullptr ||
         !agent->role()->registered()))
      return agent->name() + " is not registered";
  }
  std::set<std::string> connected;
  const json::Value all = m.AskMaster("/state-summary");
  for (const json::Value& each : all["frameworks"].items()) {
    if (each["connected"].AsBool()) connected.emplace(each["name"].AsString());
  }
  return connected.size() <
                 (HasMajority(m, product.chronos.instances()) ? 2 : 1)
             ? "a framework is not subscribed"
             : "";
}

void SetUp(Model& m) {
  m.Run("alerts add alertmanager http://alerts.test");
  m.Run("alerts add ntfy http://chat.test/alerts");
  m.Run("secret set backups/password", "key");
  if (m.projects.front().has_shared_path) MountSharedStorage(m.stack);
  for (Project& project : m.projects) {
    m.BeginStep(m.stack.world.NewRandom("model set-up of " + project.name),
                /*is_careful=*/true);
    m.secrets[project.name] = {.current = 1,
                               .valid_until = {{1, io::Instant::max()}}};
    m.Run("secret set " + project.name + "/key", "1");
    State file;
    for (const std::string name : {"db", "web", "api"}) {
      if (name != "api" || m.Chance(40) || project.has_shared_path)
        Renew(m, project, file, name);
    }
    Deploy(m, project, file);
  }
}

void LoseAnyParty(Model& m) {
  using enum Faults::Lasting::Way;
  Faults::Lasting fault = {
      m.Chance(60) ? &m.AnyHost() : &m.AnyProgram(),
      m.OneOf<Faults::Lasting::Way>(
          {kPowerOff, kPowerOff, kCutOff, kDead, kStalled, kSlow})};
  // A host that has just failed stays as it is.
  for (AgentNode* agent : m.stack.product.cluster.agents()) {
    if (!agent->has_power() && m.Chance(70)) fault = {agent, kPowerOff};
  }
  if (Node* leader = m.stack.product.marathon.Leader();
      leader != nullptr && m.Knob("master-hosts") == 0 &&
      m.Knob("cut-marathon-master") != 0)
    fault = {leader, kCutFromMasters};
  m.Note(fault.node->name() + " gets a lasting fault");
  m.stack.faults.Hold(fault);
}

bool Freeze(Model& m) {
  Product& product = m.stack.product;
  m.Note("the faults are frozen");
  if (!m.stack.faults.lasting()) LoseAnyParty(m);
  if (!HasMajority(m, product.cluster.masters()) ||
      !HasMajority(m, product.marathon.instances())) {
    m.stack.faults.End();
    m.stack.world.RunFor(m.is_short() ? 20s : kRecoveryTime);
    CrashAnyProcess(m, /*is_agent_sound=*/true);
    return false;
  }
  Recover(m);
  Repair(m);
  for (Project& project : m.projects) {
    using enum Condition;
    if (!m.evidence.Now({kLostParty, kDrain}, project.IdOf("")) &&
        !project.has_lost_request())
      AwaitWork(m, project);
    if (m.evidence.Now({kDrain, kTransfer}, project.IdOf(""))) continue;
    m.checks.Await("the services recover beside a lasting fault", kRecoveryTime,
                   [&] { return CompareServices(m, project); });
    Observe(m, project);
  }
  return true;
}

void Recover(Model& m) {
  m.stack.faults.End();
  while (!m.checks.is_calm() && !m.stack.world.failure()) {
    m.stack.world.RunFor(std::max<io::Duration>(
        m.stack.faults.quiet_at() - m.now() - kTimeToCatchUp, 0s));
    m.checks.Await("all programs recover", kRecoveryTime,
                   [&] { return FindUnrecovered(m); });
    m.stack.world.RunFor(kTimeToCatchUp);
    if (FindUnrecovered(m).empty()) m.checks.OnRecovered();
  }
  m.awaits_volume_lists &= m.stack.faults.lasting().has_value();
  m.out_of_touch.clear();
  m.traffic.outdated.clear();
  // A stalled server may still read a request.
  if (m.stack.faults.lasting() &&
      m.stack.faults.lasting()->way == Faults::Lasting::kStalled)
    return;
  m.commits.ForbidReturn();
  for (Project& project : m.projects)
    project.requests.remove_if(std::mem_fn(&Request::is_lost));
}

void ReleaseLastingFault(Model& m) {
  for (const HaproxyNode* each : m.stack.product.balancers) {
    if (m.stack.faults.IsLost(*each)) m.traffic.outdated.insert(each->name());
  }
  // The returning host has its former instances, and has missed all news.
  if (m.stack.faults.lasting() && m.checks.is_calm()) {
    for (Project& project : m.projects) project.steady.clear();
  }
  for (const auto& [id, process] : m.programs.running) {
    const Instance& instance = *process.instance;
    if (m.stack.faults.IsLost(*instance.host))
      m.ProjectOf(instance.app).steady.erase(NameOf(instance.app));
  }
  m.stack.faults.Release();
}

void Checkpoint(Model& m) {
  m.Note("checkpoint");
  ReleaseLastingFault(m);
  do {
    Recover(m);
    Repair(m);
  } while (!m.checks.is_calm() && !m.stack.world.failure());
  for (const auto& [name, volume] : m.data.volumes) JoinVolumes(m, volume);
  for (Project& project : m.projects) AwaitWork(m, project);
  SettleFollowed(m);
  for (Project& project : m.projects) {
    m.checks.Await("the hosts and the routes show the model", kRecoveryTime,
                   [&] { return CompareServices(m, project); });
    Observe(m, project);
    AwaitLateSuccesses(m, project);
  }
  for (auto& [name, volume] : m.data.volumes) CheckCopies(m, volume);
  CheckFileSecrets(m);
}

void Audit(Model& m, bool is_last) {
  if (m.checks.is_calm()) CheckProblems(m);
  if (m.checks.is_calm() && m.Knob("steps-advice") != 0) FollowAdvice(m);
  Checkpoint(m);
  m.Note("the audit begins");
  CheckProblems(m);
  for (Project& project : m.projects) CorrectProject(m, project);
  RestartLeaders(m);
  const io::Instant restarted = m.now();
  if (is_last) {
    const bool has_images = std::ranges::any_of(
        m.stack.product.remote.built,
        [](const auto& disk) { return !disk.second.empty(); });
    // The masters keep an unused secret for ten minutes.
    m.stack.world.RunFor(!m.is_short() || m.Knob("steps-file-secrets") != 0
                             ? 12min
                         : has_images ? kShortRetention + 2 * kPeriod
                                      : kShortRetention);
    // After a jump of the clock, Chronos needs a minute to resume a schedule.
    m.checks.Await("every schedule goes on", 4 * kPeriod, [&] {
      return FindIdleSchedule(m, restarted - kTimeToCatchUp);
    });
    ResolveProblems(m);
  }
  m.checks.Await("every server lists what the hosts run", 30s,
                 [&] { return CompareLists(m); });
  CheckHistory(m);
  CheckPages(m);
  CheckEntries(m);
  if (m.account.changed) CheckLogins(m);
  CheckKeptBackups(m);
  for (Project& project : m.projects) Observe(m, project);
  for (const auto redeem : {RedeemData, RedeemVersion}) redeem(m);
  if (is_last) Checkpoint(m);
}

}  // namespace quorate::sim::stack::model
