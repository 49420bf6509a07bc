// What goes wrong with processes, hosts and outside servers. A fault lasts
// while the next steps run. Model::OnFault says which services it may disturb.

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/user/model/phases.h"
#include "sim/user/model/slow_steps.h"
#include "sim/user/model/steps.h"
#include "sim/world/script.h"

namespace quorate::sim::stack::model {
namespace {

std::string For(io::Duration time) {
  return absl::StrCat(" for ", time / 1s, " s");
}

// A program that has worked begins to fail: for good, or in an episode.
bool SickenProcess(Model& m) {
  const Instance* const process = m.AnyProcess();
  if (process == nullptr) return false;
  Project& project = m.ProjectOf(process->app);
  Release& release = project.releases.at(process->revision);
  const Defect defect = DrawDefect(m, release);
  if (release.defect == Defect::kNone && m.Chance(20)) {
    GiveDefect(m, release, defect);
    project.ailing.insert(NameOf(process->app));
    m.Disturb(process->app);
    return true;
  }
  const io::Instant from = m.now() + (m.Chance(60) ? 0s : m.Seconds(1, 15));
  BeginEpisode(m, {defect, process->app, m.Chance(70) ? process->host : nullptr,
                   from, from + (m.Chance(50) ? m.AnyOutage() : 60min)});
  return true;
}

// Some process fails while no Marathon answers, and another one calls it.
bool SickenWithoutMarathon(Model& m) {
  const Instance* const victim = m.AnyProcess();
  if (victim == nullptr || !m.checks.is_calm() || m.stack.faults.lasting())
    return false;
  const Project& project = m.ProjectOf(victim->app);
  const std::string name = NameOf(victim->app);
  const Programs::Process sick = m.programs.Of(*victim);
  Instances::List others = m.programs.Live(victim->app);
  std::erase_if(others, [&](auto* each) { return each->host == victim->host; });
  if (others.empty() || project.is_group ||
      sick.release->storage != Storage::kNone ||
      sick.release->has_own_addresses || !project.steady.contains(name))
    return false;
  // A name whose other instances are withdrawn has no alternative.
  const Instance& caller = *others[0];
  if (!m.traffic.Resolve(project, caller, name)
           .contains(m.programs.Of(caller).address))
    return false;
  constexpr io::Duration kTime = 25s;
  const io::Instant began = m.now();
  const Defect defect =
      sick.release->has_health_check ? Defect::kUnhealthy : Defect::kCrashes;
  StallMarathons(m, kTime);
  BeginEpisode(m, {defect, victim->app, victim->host, began, began + kTime});
  bool is_avoided = false;
  for (; !is_avoided && m.now() < began + kTime && !m.stack.world.failure();
       m.stack.world.RunFor(250ms)) {
    const auto backends = m.traffic.Resolve(project, caller, name);
    is_avoided = !backends.contains(sick.address);
    for (const std::string& each : backends)
      m.stack.product.remote.kernels.at(caller.host->name()).Call(each);
  }
  if (m.checks.HasOnlyFaultAt(began))
    m.checks.Always("a failed instance is avoided, even without Marathon",
                    is_avoided, victim->ToString());
  return true;
}

// The former primary notices that at the next tick.
bool SwitchPrimary(Model& m) {
  Instances::List all;
  for (const auto& [id, process] : m.programs.running) {
    if (process.release->has_primary) all.push_back(process.instance);
  }
  if (all.empty()) return false;
  const Instance& next = *m.OneOf(all);
  m.Note(next.ToString() + " becomes the primary");
  m.traffic.Promote(next);
  return true;
}

bool RestartAProgram(Model& m) {
  m.Restart(m.AnyProgram());
  return true;
}

bool CutPower(Model& m) {
  const AgentNode& host = m.AnyHost();
  const io::Duration time = m.AnyOutage();
  m.Note(host.name() + " has no power" + For(time));

  m.stack.faults.PowerOff(host, time);
  return true;
}

bool Isolate(Model& m) {
  AgentNode& host = m.AnyHost();
  const io::Duration time = m.AnyOutage();
  m.Note(host.name() + " is cut off" + For(time));
  m.stack.faults.Isolate(host, time);
  return true;
}

// A leader keeps its peers, but loses all agents. The user looks away until its
// timeouts have passed.
bool CutLeaderFromAgents(Model& m) {
  if (m.Knob("master-hosts") != 0) return false;
  Product& product = m.stack.product;
  const std::vector<AgentNode*>& agents = product.cluster.agents();
  m.stack.faults.CutRoles(
      {m.OneOf<Node*>({product.marathon.Leader(), product.marathon.Leader(),
                       product.cluster.Leader()})},
      {agents.begin(), agents.end()}, m.random());
  m.stack.world.RunFor(m.Seconds(20, 60));
  return true;
}

// Connections to a stalled program are accepted, and never answered.
bool Stall(Model& m) {
  Node& node = m.AnyProgram();
  const io::Duration time = m.AnyOutage();
  m.Note(node.name() + " answers nothing" + For(time));
  m.stack.faults.Stall(node, time);
  return true;
}

// One program is held back, with all that it knows and has yet to send. It
// returns just after another one has restarted.
bool ReturnOutdated(Model& m) {
  Node& outdated = m.AnyProgram();
  const io::Duration time = m.AnyOutage();
  m.Note(outdated.name() + " is held back" + For(time));
  m.stack.faults.Stall(outdated, time);
  const int choice = m.Draw(0, 2);
  m.stack.world.After(
      time - m.Draw(0, 1000) * 1ms, "a restart", [&m, &outdated, choice] {
        // The end of the random faults has released it early.
        if (!outdated.paused()) return;
        Product& product = m.stack.product;
        Node* const node = choice == 0
                               ? product.cluster.Leader()
                               : static_cast<Node*>(product.marathon.Leader());
        if (node != nullptr) m.Restart(*node);
      });
  return true;
}

bool JumpClock(Model& m) {
  const Node& node = m.AnyProgram();
  const int hours = m.OneOf<int>({8, 8, -8, 72, -72});
  const io::Duration time = m.Seconds(10, 90);
  m.Note(absl::StrCat("the clock of ", node.name(), " is off by ", hours, " h",
                      For(time)));
  m.stack.faults.ShiftClock(node, hours * 60min, time);
  return true;
}

bool SlowDown(Model& m) {
  Node& node = m.AnyProgram();
  const io::Duration late = m.Draw(1, m.Chance(50) ? 20 : 300) * 1ms;
  const io::Duration time = m.AnyOutage();
  m.Note(node.name() + " is slow" + For(time));
  m.stack.faults.Slow(node, late, time);
  return true;
}

bool LoseAnswer(Model& m) {
  const Node* const client = m.Chance(60) ? nullptr : &m.AnyProgram();
  m.Note((client == nullptr ? "the user" : client->name()) +
         " will lose an answer");
  m.stack.faults.LoseAnswer(client, m.Draw(1, 6));
  return true;
}

bool Vanish(Model& m) {
  if (m.stack.faults.lasting()) return false;
  LoseAnyParty(m);
  return true;
}

bool BreakRegistry(Model& m) {
  if (m.Chance(30)) {
    m.Note("the registry is gone");
    m.stack.product.remote.registry_error =
        absl::UnavailableError("no such host");
    m.Obstruct(Condition::kNoRegistry, [&m] {
      m.stack.product.remote.registry_error = absl::OkStatus();
    });
    return true;
  }
  const io::Duration time = m.AnyOutage();
  m.Note("the registry answers nothing" + For(time));
  m.stack.faults.SilenceRegistry(time);
  m.checks.OnFault();
  m.traffic.EndPlans();
  return true;
}

// One of the next tasks of a transfer fails or is slow, or all from then on.
bool BreakTransfers(Model& m) {
  if (m.data.fate || !m.has_transfers) return false;
  const TaskFate fate = m.OneOf<TaskFate>(
      {TaskFate::kFails, TaskFate::kLosesAnswer, TaskFate::kIsSlow});
  const bool lasts = m.Chance(25);
  m.Note("a transfer will meet a fault");
  m.data.fate = [=, left = m.Draw(1, 8)]() mutable {
    return --left == 0 || (lasts && left < 0) ? fate : TaskFate::kRuns;
  };
  m.Obstruct(Condition::kNoRepository, [&m] { m.data.fate = nullptr; });
  return true;
}

// The user edits the same file at once, and tries a deployment.
void CheckEditOfWrittenUpload(Model& m, const Project& project,
                              const std::string& app, int container) {
  const std::string name = NameOf(app);
  if (project.open_commands > 0 || !project.steady.contains(name) ||
      !project.file.contains(name) || m.stack.faults.lasting() ||
      project.ReleaseOf(project.state.at(name)).container != container)
    return;
  std::string& file = m.stack.mesos.files[app + ".conf"];
  file += "edited";
  const Exit exit = m.stack.mesos.Run(
      absl::StrCat("deploy --dry-run /", project.name, "/compose.yaml"));
  file.resize(file.rfind("edited"));
  m.checks.WhenCalm("no deployment drops a changed file without consent",
                    exit.began - 1min, !exit.status.ok(), exit.output);
}

// Docker would keep the file when it replaces the container.
void DeployBesideWrittenUpload(Model& m, Project& project,
                               const Instance& writer) {
  const std::string name = NameOf(writer.app);
  if (m.stack.faults.lasting() || !IsSound(m, project) || IsOptional(name) ||
      !project.state.contains(name) || project.state.at(name).replicas != 1)
    return;
  State file = project.state;
  const int former = project.ContainerOf(file.at(name)).container;
  EditInPlace(m, project, file, name);
  Release& next = project.releases.at(file.at(name).release);
  next.container = file.at(name).release;
  next.written_at = m.now();
  next.has_canary = false;
  CompleteFile(m, project, file);
  const io::Instant began = m.now();
  if (former != writer.revision || !Deploy(m, project, file)) return;
  for (const Instance* each : m.programs.Live(writer.app)) {
    m.checks.WhenCalm(
        "a successor continues the file that was written", began,
        each->ReadOnHost(m.stack.SourceOfMount(*each, "/app.conf"))
            .ends_with(" "),
        each->ToString());
  }
}

// The change must be reported, since another host would not get it.
bool WriteToUpload(Model& m) {
  for (const auto& [id, process] : m.programs.running) {
    const Instance& each = *process.instance;
    const std::string path = m.stack.SourceOfMount(each, "/app.conf");
    if (!process.release->has_upload || !process.release->upload_is_writable ||
        each.ReadOnHost(path).ends_with(" "))
      continue;
    m.Note(each.ToString() + " changes its uploaded file");
    FileSystem& files = each.host->files();
    AppendToFile(files, files.RealPath(path).value_or(path), " ");
    Project& project = m.ProjectOf(each.app);
    project.written_uploads.insert(process.release->upload);
    CheckEditOfWrittenUpload(m, project, each.app, each.revision);
    if (m.HasProgramsThat("are upgraded after writing", 70))
      DeployBesideWrittenUpload(m, project, each);
    return true;
  }
  return false;
}

// A reload fails before, while or after it takes effect.
bool BreakReloads(Model& m) {
  HaproxyNode& balancer = *m.OneOf(m.stack.product.balancers);
  const io::Duration time = m.AnyOutage();
  m.Note(balancer.name() + " fails to reload" + For(time));
  m.stack.faults.FailReloads(balancer, time);
  return true;
}

bool RefuseAlerts(Model& m) {
  m.Note("the webhook refuses all alerts");
  m.stack.product.webhook.refuses = true;
  m.AtCheckpoint([&m] { m.stack.product.webhook.refuses = false; });
  return true;
}

// It includes the one that `process` is about to have.
int FailuresInARow(Model& m, const Instance& process) {
  int failures = 0;
  for (const Instance& each : m.stack.instances.history()) {
    if (each.spec.id != process.spec.id) continue;
    if (each.ended.value_or(m.now()) - each.started >= 10min) failures = 0;
    ++failures;
  }
  return failures;
}

}  // namespace

void StallMarathons(Model& m, io::Duration time) {
  m.Note("no Marathon answers" + For(time));
  for (Node* each : m.stack.product.marathon.instances())
    m.stack.faults.Stall(*each, time);
}

bool CrashAnyProcess(Model& m, bool is_agent_sound) {
  const Instance* const process = m.AnyProcess();
  if (process == nullptr || !Kiosk::AgentOf(*process).running() ||
      m.stack.faults.IsLost(*process->host))
    return false;
  Project& project = m.ProjectOf(process->app);
  const std::string name = NameOf(process->app);
  // Without leaders, nothing else ends a process that no command has touched.
  const bool was_steady = project.steady.erase(name) > 0 ||
                          (is_agent_sound && !project.changing.contains(name) &&
                           !m.IsObstructed() && !m.has_transfers &&
                           m.programs.Of(*process).works());
  const io::Instant began = m.now();
  m.Note(process->ToString() + " crashes");
  m.traffic.Disturb(process->app);
  // An edit changes the policy of a running container.
  const auto may_have_limit = [&](bool has_limit) {
    return project.HasLately([&](const std::string& id, const Service& each) {
      return id == name &&
             (project.ReleaseOf(each).restart == "on-failure:3") == has_limit;
    });
  };
  const bool is_final = may_have_limit(true) && FailuresInARow(m, *process) > 3;
  if (!was_steady || began < process->started + 10s ||
      (is_final && may_have_limit(false)))
    project.ailing.insert(name);
  const bool is_predicted = !project.ailing.contains(name) && !project.is_group;
  if (is_final) project.ailing.insert(name);
  Kiosk::Crash(*process);
  if (!is_predicted) return true;
  Kiosk kiosk(m.stack);
  if (is_final) {
    m.checks.Always("on-failure:3 ends at the fourth failure in a row",
                    !kiosk.ComesBack(*process, 5s), process->ToString());
    return true;
  }
  // The pause of a backup holds a restart up.
  const bool is_back = kiosk.ComesBack(*process, m.has_transfers ? 45s : 5s);
  if (is_agent_sound || m.checks.IsCalmSince(began))
    m.checks.Always("a crashed process restarts in place, even without leaders",
                    is_back, process->ToString());
  if (!m.checks.is_calm() || !m.Has("show", 50)) return true;
  m.stack.world.RunFor(2s);
  const bool is_shown = kiosk.Says("show " + process->app, " restart");
  m.checks.WhenCalm("a restart is shown", began, is_shown, process->ToString());
  return true;
}

std::vector<Step> FaultSteps() {
  return {
      {"step-crash", 3,
       [](Model& m) { return CrashAnyProcess(m, /*is_agent_sound=*/false); }},
      {"step-sicken", 5, SickenProcess},
      {"step-sicken-unwatched", 5, SickenWithoutMarathon},
      {"step-switch-primary", 3, SwitchPrimary},
      {"step-restart-program", 4, RestartAProgram},
      {"step-power-off", 2, CutPower},
      {"step-cut-off", 1, Isolate},
      {"step-cut-leader", 6, CutLeaderFromAgents},
      {"step-stall", 1, Stall},
      {"step-outdated", 1, ReturnOutdated},
      {"step-clock", 2, JumpClock},
      {"step-silent-registry", 1, BreakRegistry},
      {"step-write-upload", 2, WriteToUpload},
      {"step-slow", 1, SlowDown},
      {"step-slow-hosts", 1, SlowDownHosts},
      {"step-lose-answer", 3, LoseAnswer},
      {"step-vanish", 1, Vanish},
      {"step-break-transfer", 3, BreakTransfers},
      {"step-break-reload", 1, BreakReloads},
      {"step-refused-alerts", 1, RefuseAlerts},
      // An instance's host loses its power while `mesos logs`, `ps` or `stats`
      // runs. The output must be complete, or the command must fail.
      {"step-power-off-in-read", 3,
       [](Model& m) { return ReadFromProcess(m, /*cuts_power=*/true); }}};
}

}  // namespace quorate::sim::stack::model
