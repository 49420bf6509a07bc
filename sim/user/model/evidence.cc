#include "sim/user/model/evidence.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/marathon/state/state.h"
#include "sim/user/model/observation.h"
#include "sim/user/model/records.h"

namespace quorate::sim::stack::model {
namespace {

// A short deadline was meant for a defect, and may not suffice without it.
bool IsFaulty(const Project& project, const Service& service) {
  const int deadline = project.ReleaseOf(service).deadline_seconds;
  return project.IsDefective(service) || (deadline != 0 && deadline < 60);
}

// Such a service has a process that does not count as ready yet.
bool HasJustRestarted(Model& m, const Project& project,
                      const std::string& name) {
  const std::string app = project.IdOf(name);
  return std::ranges::any_of(m.programs.Live(app), [&](const Instance* live) {
    const auto has_failed = [&](const Instance& each) {
      return each.app == app && each.revision == live->revision && each.ended &&
             each.wait_status != 0;
    };
    return live->started > m.now() - 10s && !project.steady.contains(name) &&
           std::ranges::any_of(m.stack.instances.history(), has_failed);
  });
}

bool NeedsLostServer(Model& m, const Project& project, const std::string& name,
                     const Service& service) {
  const auto is_lost = [&](const Host* each) {
    return m.stack.faults.IsLost(*each);
  };
  const Release& release = project.ReleaseOf(service);
  return ((release.is_published() || release.publishes_metrics) &&
          std::ranges::all_of(m.stack.product.balancers, is_lost)) ||
         (name == kScheduled && LacksChronos(m));
}

}  // namespace

void Evidence::Collect() {
  using enum Condition;
  if (const marathon::State* const state = StateOfMarathon(m_.stack)) {
    for (const auto& [id, deployment] : state->deployments) {
      for (const auto& [app, entry] : deployment.plan->change->specs)
        Note(kDeployment, app);
    }
  }
  if (m_.followed.unsettled_since) Note(kDeployment, "/news/");
  for (const Instance* each : m_.stack.instances.Running("/news/web")) {
    if (!m_.followed.releases.at(each->revision).works)
      Note(kDefect, each->app);
  }
  for (const auto& [obstacle, repair] : m_.repairs) {
    if (obstacle) Note(*obstacle);
  }
  if (m_.stack.faults.lasting()) Note(kLostParty, "the cluster");
  if (!m_.dead_hosts.empty()) Note(kLostParty);
  for (const Project& project : m_.projects) CollectOf(project);
  CollectOfVolumes();
}

void Evidence::CollectOf(const Project& project) {
  using enum Condition;
  const bool has_lost_party = m_.stack.faults.lasting().has_value();
  for (const std::string& name : project.ailing)
    Note(kDefect, project.IdOf(name));
  project.HasLately([&](const std::string& name, const Service& service) {
    if (IsFaulty(project, service)) Note(kDefect, project.IdOf(name));
    if (has_lost_party && NeedsLostServer(m_, project, name, service))
      Note(kLostParty, project.IdOf(name));
    return false;
  });
  for (const std::string name : kServices) {
    if (project.halfway.contains(name) || HasJustRestarted(m_, project, name) ||
        !CompareProcesses(m_, project, name).empty())
      Note(kShortage, project.IdOf(name));
    if (has_lost_party && NeedsLost(m_, project, name))
      Note(kLostParty, project.IdOf(name));
  }
  for (const Instance* run : m_.stack.instances.Running(project.JobName())) {
    if (project.releases.at(run->revision).reads_db)
      Note(kJobRun, project.IdOf(kScheduled));
  }
}

void Evidence::CollectOfVolumes() {
  using enum Condition;
  for (const std::string& volume : VolumesInTransfer(m_.stack))
    Note(kTransfer, volume);
  const auto& lost = m_.stack.faults.lasting();
  const auto hosts = HostsOfVolumes(m_.stack);
  for (const auto& [name, host] : hosts) {
    if (lost && lost->node->ip() == host &&
        std::ranges::any_of(m_.stack.product.cluster.agents(), [&](auto* each) {
          return m_.stack.faults.IsLost(*each);
        }))
      Note(kLostParty, name);
    const auto log = hosts.find(name + "-log");
    if (log != hosts.end() && log->second != host) Note(kApart, name);
  }
}

void Evidence::CollectOtherWork() {
  using enum Condition;
  Collect();
  for (const Condition each : {kDeployment, kTransfer, kShortage}) {
    for (const auto& [object, time] : last_seen_[each]) {
      if (time == m_.now()) Note(kOtherWork, object);
    }
  }
}

void Evidence::Note(Condition condition, const std::string& object) {
  last_seen_[condition][object] = m_.now();
}

bool Evidence::Since(io::Instant time, std::initializer_list<Condition> any_of,
                     const std::string& scope) const {
  const auto fits = [&](const auto& seen) {
    return seen.second >= time &&
           (seen.first.empty() || seen.first.starts_with(scope));
  };
  return std::ranges::any_of(any_of, [&](Condition each) {
    return last_seen_.contains(each) &&
           std::ranges::any_of(last_seen_.at(each), fits);
  });
}

bool Evidence::Now(std::initializer_list<Condition> any_of,
                   const std::string& scope) {
  Collect();
  return Since(m_.now(), any_of, scope);
}

bool Evidence::ShowsHindrance(io::Instant since,
                              const std::string& scope) const {
  using enum Condition;
  return Since(since,
               {kOtherWork, kDefect, kApart, kLostParty, kDrain, kNoSecret,
                kNoRegistry, kNoRepository},
               scope);
}

bool Evidence::IsSound(const std::string& scope) {
  using enum Condition;
  return m_.checks.is_calm() &&
         !Now({kDeployment, kTransfer, kShortage}, scope) &&
         !ShowsHindrance(m_.now(), scope);
}

std::string Evidence::ToString(io::Instant since) const {
  constexpr const char* kNames[] = {
      "deployment", "transfer",  "shortage",    "other work",
      "job's run",  "defect",    "apart",       "lost party",
      "drain",      "no secret", "no registry", "no repository"};
  std::string text;
  for (const auto& [condition, objects] : last_seen_) {
    for (const auto& [object, time] : objects) {
      if (time >= since)
        absl::StrAppend(&text, text.empty() ? "" : ", ",
                        kNames[static_cast<int>(condition)], " ", object);
    }
  }
  return "[" + text + "]";
}

}  // namespace quorate::sim::stack::model
