#include "sim/user/model/observation.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/protocol/wire/built_images.h"
#include "sim/user/model/history.h"
#include "sim/world/containers.h"

namespace quorate::sim::stack::model {
namespace {

bool IsFormerCopy(const json::Value& copy) {
  const absl::string_view state = copy["state"].AsString();
  return state == "replaced" || state == "incomplete" || state == "deleted";
}

// A short deadline was meant for a defect, and may not suffice without it.
bool IsFaulty(const Project& project, const Service& service) {
  const int deadline = project.ReleaseOf(service).deadline_seconds;
  return project.IsDefective(service) || (deadline != 0 && deadline < 60);
}

int CountLiveHosts(Model& m) {
  return static_cast<int>(std::ranges::count_if(
      m.stack.product.cluster.agents(),
      [&](const Host* each) { return !m.stack.faults.IsLost(*each); }));
}

// Under faults, the user does not wait for Marathon's lists.
Facts FactsOfVolumes(Model& m, const Project& project) {
  if (!m.has_transfers) return 0;
  if (!m.checks.is_calm()) return kTransfer | kApart;
  Facts facts = 0;
  const json::Value all = m.Ask("/v2/quorate/transfers/" + project.name);
  for (const json::Value& each : all["transfers"].items())
    facts |= If(each["finishedAt"].is_null(), kTransfer);
  // A drain moves two volumes one by one unless a service has both.
  for (const auto& [name, volume] : m.data.volumes) {
    if (!volume.has_log || !volume.writer->ended ||
        !name.starts_with(project.IdOf("")))
      continue;
    std::set<std::string> hosts;
    for (const std::string& part : {name, name + "-log"}) {
      for (const json::Value& copy : m.Copies(part)) {
        if (!IsFormerCopy(copy)) hosts.emplace(copy["host"].AsString());
      }
    }
    facts |= If(hosts.size() > 1, kApart);
  }
  return facts;
}

void CheckImage(Model& m, const json::Value& definition) {
  const auto image = wire::BuiltImage::FromName(
      definition["container"]["docker"]["image"].AsString());
  if (!image) return;
  const auto& disks = m.stack.product.remote.built;
  const size_t copies = std::ranges::count_if(disks, [&](const auto& disk) {
    const auto found = disk.second.find(image->project);
    if (found == disk.second.end() ||
        !found->second.manifests.contains(image->digest))
      return false;
    const json::Value manifest =
        json::Parse(found->second.manifests.at(image->digest)).value();
    return std::ranges::all_of(manifest["layers"].items(),
                               [&](const json::Value& layer) {
                                 return found->second.blobs.contains(
                                     std::string(layer["digest"].AsString()));
                               });
  });
  m.checks.Always("most masters have the images of each version",
                  2 * copies > disks.size(), image->Key());
}

void CheckVersions(Model& m, const Project& project) {
  for (const json::Value& version : VersionsOf(m, project)) {
    const State state = StateOf(project, version["definitions"]);
    const bool may_have_worked =
        std::ranges::all_of(state, [&](const auto& each) {
          return project.ContainerOf(each.second).may_have_worked;
        });
    m.checks.Always("a version that never worked counts as interrupted",
                    may_have_worked || version["interrupted"].AsBool(),
                    "version ", version["version"].AsInt(), " is ",
                    ToString(state));
    for (const json::Value& definition : version["definitions"].items())
      CheckImage(m, definition);
  }
}

// The id of the deployment that goes on with the services that a forced one has
// not taken over, or "".
std::string RemainderOf(const json::Value& outcome) {
  const absl::string_view reason = outcome["reason"].AsString();
  const size_t end = reason.find(" continues with");
  if (end == absl::string_view::npos) return "";
  const size_t begin = reason.rfind(' ', end - 1) + 1;
  return std::string(reason.substr(begin, end - begin));
}

// Only a failure without a successful rollback leaves services halfway. Returns
// false if Marathon may just not have answered.
bool ReadOutcomes(Model& m, Project& project) {
  const std::string path = "/v2/quorate/deployments/";
  for (const auto& [id, began] : project.deployments) {
    json::Value outcome = m.Ask(path + id);
    while (!RemainderOf(outcome).empty())
      outcome = m.Ask(path + RemainderOf(outcome));
    if (outcome.is_null() && !m.checks.is_calm()) return false;
    const std::string rollback(outcome["rollbackId"].AsString());
    // The undoing of a forced deployment does not resume what that superseded.
    if (!rollback.empty() && project.deployments.size() > 1)
      project.halfway = project.changing;
    if (outcome["state"].AsString("failed") != "failed") continue;
    if (rollback.empty() ||
        m.Ask(path + rollback)["state"].AsString() != "succeeded" ||
        absl::StrContains(outcome["reason"].AsString(), "stay"))
      project.halfway = project.changing;
    std::set<std::string> codes;
    for (const json::Value& code : outcome["codes"].items())
      codes.emplace(code.AsString());
    const Facts facts = project.hindrances | FactsOf(m, project);
    m.checks.WhenCalm("a deployment fails only for a cause", began,
                      (facts & CauseOf(codes).any_of & ~kNotRunning) != 0,
                      json::ToText(outcome), "\nthe facts are ",
                      NamesOf(facts));
  }
  project.deployments.clear();
  project.hindrances = 0;
  return true;
}

// The processes do not show a restart that was cancelled, a migration that has
// not run, or an instance that is about to be stopped.
bool IsShownAsHalfway(Model& m, const std::string& app) {
  const json::Value shown = m.Ask("/v2/quorate/apps" + app)["apps"][size_t{0}];
  return shown["outdated"].AsInt() > 0 ||
         shown["status"].AsString() == "Failed" ||
         absl::StrContains(json::ToText(shown), " stopping");
}

// An instance that is being stopped may outlast its deployment.
void CheckLeftovers(Model& m, const Project& project) {
  for (const auto& [name, service] : project.state) {
    if (project.halfway.contains(name) || IsOneShot(name)) continue;
    const auto running = [&] { return m.programs.Live(project.IdOf(name)); };
    const int release = project.ReleaseOf(service).container;
    m.checks.Await("no old instance outlasts the deployments", 2min, [&] {
      for (const Instance* each : running()) {
        if (each->revision != release && m.checks.is_calm())
          return each->ToString() + "\n" +
                 json::ToText(m.Ask("/v2/quorate/apps" + each->app));
      }
      return std::string();
    });
  }
}

void MarkSteady(Model& m, Project& project) {
  const bool is_at_rest =
      m.Obstructions() == 0 && (FactsOfVolumes(m, project) & kTransfer) == 0;
  for (const std::string name : kServices) {
    if (project.ailing.contains(name) || NeedsLost(m, project, name) ||
        (project.halfway.contains(name) &&
         (m.stack.instances.last_change() > m.now() - 10s ||
          IsShownAsHalfway(m, project.IdOf(name)))) ||
        !m.checks.is_calm() || !CompareProcesses(m, project, name).empty() ||
        (project.state.contains(name) &&
         project.IsDefective(project.state.at(name))))
      continue;
    project.changing.erase(name);
    project.halfway.erase(name);
    if (is_at_rest && m.traffic.CompareRoutes(project, name).empty() &&
        project.steady.try_emplace(name, m.now()).second)
      m.traffic.OnSteady(project, name);
  }
}

}  // namespace

json::Value::Array VersionsOf(Model& m, const Project& project) {
  if (project.is_group) return {};
  return m
      .Ask("/v2/quorate/projects/" + project.name +
           "?embed=definitions")["projects"][size_t{0}]["versions"]
      .items();
}

bool Observe(Model& m, Project& project) {
  if (project.has_lost_request) return false;
  const auto running = m.Deployments(project);
  if (!running || !running->empty()) return false;
  const json::Value apps = m.Ask("/v2/apps?id=" + project.IdOf(""))["apps"];
  const json::Value pods = project.is_group ? m.Ask("/v2/pods") : apps;
  if (!apps.is_array() || !pods.is_array()) return false;
  State shown = StateOf(project, apps);
  shown.merge(StateOf(project, pods));
  m.checks.Always(
      "the commands explain the state of a project", project.Allows(shown),
      project.name, " has ", ToString(shown), ", and not one of ",
      absl::StrJoin(project.possible, " ", [](auto* out, const State& each) {
        *out += ToString(each);
      }));
  if (m.stack.world.failure() || !ReadOutcomes(m, project) ||
      !ReadHistory(m, project, shown))
    return false;
  project.Learn(shown);
  CheckVersions(m, project);
  CheckLeftovers(m, project);
  if (m.checks.is_calm()) MarkSteady(m, project);
  return true;
}

bool NeedsLost(Model& m, const Project& project, const std::string& service) {
  if (CountLiveHosts(m) == std::ssize(m.stack.product.cluster.agents()))
    return false;
  if (project.MayHave([&](const std::string& name, const Service& each) {
        return name == service &&
               (project.ReleaseOf(each).MayAwaitLostHost(each.replicas) ||
                project.HasWritten(project.ReleaseOf(each)));
      }))
    return true;
  if (!project.MayHave([&](const std::string& name, const Service& each) {
        return name == service &&
               (project.ReleaseOf(each).storage != Storage::kNone ||
                project.ReleaseOf(each).host_port != 0);
      }))
    return false;
  if (m.awaits_volume_lists &&
      project.MayHave([&](const std::string& name, const Service& each) {
        return name == service &&
               project.ReleaseOf(each).storage != Storage::kNone;
      }))
    return true;
  // A rollback joins an earlier release with the present count.
  if (project.MayHave([&](const std::string& name, const Service& each) {
        return name == service && project.ReleaseOf(each).needs_own_host();
      }) &&
      project.MayHave([&](const std::string& name, const Service& each) {
        return name == service && each.replicas > CountLiveHosts(m);
      }))
    return true;
  const json::Value all = m.Ask("/v2/quorate/volumes?deleted=true");
  return std::ranges::any_of(
      all["volumes"].items(), [&](const json::Value& copy) {
        return absl::StartsWith(copy["appId"].AsString(copy["name"].AsString()),
                                project.IdOf(service)) &&
               !IsFormerCopy(copy) &&
               copy["host"].AsString() == m.stack.faults.lasting()->node->ip();
      });
}

Facts FactsOf(Model& m, const Project& project) {
  Facts facts = m.Obstructions() | FactsOfVolumes(m, project) |
                If(project.open_commands > 0, kDeploying) |
                If(!project.ailing.empty(), kDefect) |
                If(!project.halfway.empty(), kNotRunning);
  const auto is_lost = [&](const Host* each) {
    return m.stack.faults.IsLost(*each);
  };
  const bool lacks_balancer =
      std::ranges::all_of(m.stack.product.balancers, is_lost);
  const bool lacks_chronos = FactsOfJobs(m) != 0;
  project.MayHave([&](const std::string& name, const Service& service) {
    const Release& release = project.ReleaseOf(service);
    facts |= If(IsFaulty(project, service), kDefect) |
             If((lacks_balancer &&
                 (release.is_published() || release.publishes_metrics)) ||
                    (lacks_chronos && name == kScheduled),
                kNeedsLost);
    return false;
  });
  for (const char* name : kServices) {
    facts |= If(!CompareProcesses(m, project, name).empty(), kNotRunning);
    if (m.stack.faults.lasting())
      facts |=
          If(!m.checks.is_calm() || NeedsLost(m, project, name), kNeedsLost);
  }
  return facts;
}

Facts FactsOfJobs(Model& m) {
  const auto& all = m.stack.product.chronos.instances();
  return If(all.size() == 1 && m.stack.faults.IsLost(*all[0]), kNeedsLost);
}

Facts FactsOfAll(Model& m) {
  Facts facts =
      If(m.followed.unsettled_since.has_value(), kDeploying | kNotRunning);
  for (const Project& project : m.projects) facts |= FactsOf(m, project);
  return facts;
}

bool HasJustRestarted(Model& m, const std::string& app) {
  const bool is_steady = m.ProjectOf(app).steady.contains(NameOf(app));
  return std::ranges::any_of(m.programs.Live(app), [&](const Instance* live) {
    const auto has_failed = [&](const Instance& each) {
      return each.app == app && each.revision == live->revision && each.ended &&
             each.wait_status != 0;
    };
    return live->started > m.now() - 10s &&
           (!is_steady ||
            std::ranges::any_of(m.stack.instances.history(), has_failed));
  });
}

Facts FactsOfObject(Model& m, const Cause& cause, Facts facts) {
  if (!cause.host.empty()) {
    const auto& lost = m.stack.faults.lasting();
    const std::vector<AgentNode*>& agents = m.stack.product.cluster.agents();
    const bool is_elsewhere =
        lost && lost->node->ip() != cause.host &&
        std::ranges::count(agents, lost->node) > 0 &&
        m.stack.product.hosts.Beside(*lost->node).size() == 1;
    facts &= ~(If(!m.checks.HasFaultAt(cause.host), kFault) |
               If(is_elsewhere, kNeedsLost));
    facts |= If(m.dead_hosts.contains(cause.host), kNeedsLost);
  }
  const Project& project = m.ProjectOf(cause.app);
  const std::string name = NameOf(cause.app);
  if (cause.app != project.IdOf(name)) return facts;
  if ((cause.any_of & kNotRunning) != 0)
    return facts | If(HasJustRestarted(m, cause.app), kNotRunning);
  const bool may_fail =
      project.ailing.contains(name) ||
      project.MayHave([&](const std::string& id, const Service& each) {
        return id == name && IsFaulty(project, each);
      });
  return facts & ~If(!may_fail, kDefect);
}

std::string CompareProcesses(Model& m, const Project& project,
                             const std::string& service) {
  if (service == kScheduled) return "";  // Its runs have checks of their own.
  std::vector<int> wanted, running;
  if (const auto found = project.state.find(service);
      found != project.state.end() && service != kMigration)
    wanted.assign(
        found->second.replicas * (service == kGlobal ? CountLiveHosts(m) : 1),
        project.ReleaseOf(found->second).container);
  for (const Instance* each : m.programs.Live(project.IdOf(service)))
    running.push_back(each->revision);
  if (running == wanted) return "";
  return absl::StrCat(project.IdOf(service), " runs the releases [",
                      absl::StrJoin(running, " "), "] instead of [",
                      absl::StrJoin(wanted, " "), "]");
}

std::string CompareServices(Model& m, Project& project) {
  for (const std::string name : kServices) {
    if (project.halfway.contains(name) ||
        (project.open_commands > 0 && project.changing.contains(name)) ||
        (project.state.contains(name) &&
         project.IsDefective(project.state.at(name))) ||
        NeedsLost(m, project, name))
      continue;
    std::string deviation = CompareProcesses(m, project, name);
    if (!deviation.empty())
      return deviation + "\n" +
             json::ToText(m.Ask("/v2/quorate/apps" + project.IdOf(name)));
    project.changing.erase(name);
    deviation = m.traffic.CompareRoutes(project, name);
    for (const Instance* each : m.programs.Live(project.IdOf(name))) {
      if (each->host->containers().IsFrozen(each->spec.id))
        deviation = each->ToString() + " is frozen";
    }
    if (!deviation.empty()) return deviation;
    if (!project.state.contains(name) || IsOneShot(name) ||
        project.steady.contains(name))
      continue;
    const json::Value shown =
        m.Ask("/v2/quorate/apps" + project.IdOf(name))["apps"][size_t{0}];
    if (shown["unhealthy"].AsInt() > 0) return json::ToText(shown);
  }
  return "";
}

bool HasWriter(Model& m, const Volume& volume) {
  return !volume.writer->ended &&
         !(volume.may_be_given_up &&
           m.stack.faults.IsLost(*volume.writer->host));
}

bool Inspect(Model& m, Volume& volume) {
  if (HasWriter(m, volume)) return true;
  const size_t findings = volume.found.size();
  std::vector<json::Value> copies = m.Copies(volume.name);
  std::erase_if(copies, [](const json::Value& copy) {
    const absl::string_view state = copy["state"].AsString();
    return state == "replaced" || state == "incomplete";
  });
  for (const json::Value& copy : copies) {
    const absl::string_view state = copy["state"].AsString();
    // A deleted app gets this copy when it is deployed again.
    const bool is_kept = state == "kept" && copies.size() == 1;
    const auto row = m.data.RowOfCopy(copy);
    if ((state != "in-use" && state != "idle" && !is_kept) || !row ||
        volume.found.size() > findings)
      continue;
    m.data.Check(volume, *row, "the user");
    if (!volume.writer->ended &&
        copy["host"].AsString() != volume.writer->host->ip())
      m.data.GiveUp(*volume.writer);
  }
  return volume.found.size() > findings;
}

}  // namespace quorate::sim::stack::model
