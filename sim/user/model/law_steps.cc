// The laws that need several commands, or several faults. See laws.h.

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/user/model/advice.h"
#include "sim/user/model/backup_steps.h"
#include "sim/user/model/phases.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// Each repetition of a fault must be repaired within this time.
constexpr io::Duration kRepairTime = 30s;
constexpr int kRepetitions = 4;

// Returns null unless a drawn project serves, and its user waits for commands.
Project* AnyServingProject(Model& m) {
  Project& project = m.AnyProject();
  const bool serves = std::ranges::all_of(
      project.state, [](const auto& each) { return each.second.replicas > 0; });
  return serves && project.state.contains("db") && m.is_authorized() &&
                 !m.overlaps() && IsSound(m, project) &&
                 !m.stack.faults.lasting()
             ? &project
             : nullptr;
}

// The processes with their data, and the published ports.
std::string PictureOf(Model& m, const Project& project) {
  std::multiset<std::string> lines;
  for (const std::string name : {"api", "db", "web", kGlobal}) {
    for (const Instance* each : m.programs.Live(project.IdOf(name)))
      lines.insert(absl::StrCat(name, " r", each->revision, " ",
                                m.stack.SourceOfMount(*each, "/data")));
  }
  for (const auto& [port, servers] : m.stack.product.balancer.Servers()) {
    if (port / 100 == project.first_port / 100 && !servers.empty())
      lines.insert(absl::StrCat("port ", port));
  }
  return absl::StrJoin(lines, "\n");
}

bool DeployAndRollBack(Model& m, Project& project) {
  State file = project.state;
  const std::string name = m.OneOf<std::string>({"api", "db", "web"});
  Release& release = Renew(m, project, file, name);
  release.has_canary = false;
  // No rollback undoes a conversion, or finds the data of another volume.
  if (project.state.contains(name)) {
    const Release& former = project.ReleaseOf(project.state.at(name));
    if (former.storage != release.storage) return false;
    release.format = former.format;
  }
  return project.HasWorkedVersion() && Deploy(m, project, file) &&
         RollBackProject(m, project);
}

bool ScaleAndScaleBack(Model& m, Project& project) {
  const int count = project.state.at("db").replicas;
  return Scale(m, project, "db", count - 1) && Scale(m, project, "db", count);
}

bool StopAndStart(Model& m, Project& project) {
  return Stop(m, project) && Start(m, project);
}

bool TakeDownAndDeploy(Model& m, Project& project) {
  const State file = project.state;
  return m.Knob("steps-expiry") == 0 && TakeDown(m, project) &&
         Deploy(m, project, file);
}

bool GoThereAndBack(Model& m) {
  Project* const project = AnyServingProject(m);
  // Without web, a migration would be an ordinary service.
  if (project == nullptr || project->is_group ||
      (project->state.contains(kMigration) &&
       !project->state.contains("web")) ||
      std::ranges::any_of(project->state, [&](const auto& each) {
        return !project->steady.contains(each.first);
      }))
    return false;
  const io::Instant began = m.now();
  const std::string before = PictureOf(m, *project);
  const auto way = m.OneOf<bool (*)(Model&, Project&)>(
      {DeployAndRollBack, DeployAndRollBack, ScaleAndScaleBack, StopAndStart,
       TakeDownAndDeploy});
  if (!way(m, *project)) return true;
  m.checks.Await("the way back leads to the same processes, ports and data",
                 1min, [&] {
                   const std::string after = PictureOf(m, *project);
                   return after == before || !m.checks.IsCalmSince(began)
                              ? ""
                              : after + "\ninstead of\n" + before;
                 });
  return true;
}

bool BackUpAndRestore(Model& m) {
  Project* const project = AnyServingProject(m);
  if (project == nullptr || project->is_group || MayHaveCopies(m, *project))
    return false;
  std::vector<std::pair<const Volume*, size_t>> findings;
  for (auto& [name, volume] : m.data.volumes) {
    if (&m.ProjectOf(name) == project && !volume.writer->ended)
      findings.emplace_back(&volume, volume.found.size());
  }
  if (findings.empty()) return false;
  const io::Instant began = m.now();
  if (!m.Completes(absl::StrCat("volume backup /", project->name, kRepository,
                                " --no-stop --no-live")))
    return true;
  m.stack.world.RunFor(2s);
  PermitRestoreOf(m, *project);
  if (!m.Completes("volume restore --backup=latest /" + project->name))
    return true;
  for (const auto& [volume, earlier] : findings) {
    const auto has_returned = [&, found = volume->found.back()](auto& backup) {
      return backup.began >= began && backup.rows.contains(found);
    };
    m.checks.WhenCalm("a backup and a restore bring back each replica's rows",
                      began,
                      volume->found.size() > earlier &&
                          std::ranges::any_of(volume->backups, has_returned),
                      volume->name);
  }
  return true;
}

// Earlier victims stay down while the others are a majority.
template <typename Server>
void KillLeader(Model& m, const std::vector<Server*>& servers, Server* leader) {
  const size_t running = std::ranges::count_if(servers, &Server::running);
  if (leader == nullptr) return;
  m.Note(leader->name() + " is killed");
  if (2 * (running - 1) > servers.size())
    return m.stack.faults.KillUntilEnd(*leader);
  m.Restart(*leader);
}

// Names what does not work yet, or returns "".
std::string FindUnrepaired(Model& m, const std::set<std::string>& apps) {
  if (std::string missing = FindUnconnected(m); !missing.empty())
    return missing;
  if (m.Ask("/v2/deployments").is_null()) return "no Marathon answers";
  for (const std::string& app : apps) {
    const Project& project = m.ProjectOf(app);
    if (std::ssize(m.programs.Live(app)) <
        project.state.at(NameOf(app)).replicas)
      return CompareProcesses(m, project, NameOf(app));
  }
  return "";
}

bool RepeatFault(Model& m) {
  if (m.stack.faults.lasting() || !m.evidence.IsSound("")) return false;
  const OnWorkingHosts working(m);
  std::set<std::string> apps;
  for (const Project& project : m.projects) {
    for (const auto& [name, service] : project.state) {
      if (project.steady.contains(name) && !IsOneShot(name))
        apps.insert(project.IdOf(name));
    }
  }
  Product& product = m.stack.product;
  const AgentNode& host = m.AnyHost();
  const int kind = m.Draw(0, 3);
  for (int i = 0; i < kRepetitions && !m.stack.world.failure(); ++i) {
    const FrameworkHostGroup& group =
        kind == 1 ? product.marathon : product.chronos;
    if (kind == 0) {
      KillLeader(m, product.cluster.masters(), product.cluster.Leader());
    } else if (kind < 3) {
      KillLeader(m, group.instances(), group.Leader());
    } else {
      m.Note(host.name() + " reboots");
      m.stack.faults.PowerOff(host, 1s);
    }
    m.stack.world.RunFor(2s);
    m.checks.Await("a repeated fault is repaired as soon as the first",
                   kRepairTime, [&] { return FindUnrepaired(m, apps); });
  }
  Recover(m);
  return true;
}

// An ambush needs a calm cluster, which few steps meet by chance. The master
// must resume a drain, and Marathon must start the services that a move has
// stopped.
bool FailOverDuringWork(Model& m) {
  if (m.stack.faults.lasting() || m.Knob("steps-ambush") == 0) return false;
  const OnWorkingHosts working(m);
  if (m.Chance(50) && DrainAnyHost(m)) return true;
  m.ambush.Prepare(/*is_masters_work=*/false, /*percent=*/100);
  MoveAnyVolume(m);
  return true;
}

}  // namespace

// A restart needs a service's image, files and secrets again.
void UseWhatWasKept(Model& m) {
  for (Project& project : m.projects) {
    if (!project.is_group && !project.history.rules.IsStopped())
      RestartService(m, project, "restart --no-pull " + project.name);
  }
  RedeemData(m);
  RedeemVersion(m);
  Checkpoint(m);
}

std::vector<Step> LawSteps() {
  return {{"step-there-and-back", 5, GoThereAndBack},
          {"step-back-up-and-restore", 3, BackUpAndRestore},
          {"step-fail-over-in-work", 3, FailOverDuringWork},
          {"step-repeat-fault", 1, RepeatFault}};
}

}  // namespace quorate::sim::stack::model
