#include "sim/user/model/traffic.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace quorate::sim::stack::model {
namespace {

constexpr io::Duration kRequestTime = 5s;
constexpr io::Duration kTimeToReplace = 15s;
constexpr io::Duration kMasterFailover = 20s;
// No host is unreachable that soon after the first fault.
constexpr io::Duration kTimeOfSuspicion = 60s;
// A health check with its timeout, and the way to a load balancer.
constexpr io::Duration kTimeToPublish = 20s;

std::string FullName(const Project& project, const std::string& name) {
  return absl::StrCat(name, ".default.", project.name, ".quorate.internal.");
}

std::string ReplicaName(const Instance& replica) {
  return NameOf(replica.app) + "-" + replica.Variable("QUORATE_INSTANCE_INDEX");
}

// A file that no longer names a port says that nobody needs to wait for it.
bool GivesUpLatePort(const Release& old, const Release& next) {
  const auto names_port = [](const Release& each) {
    return each.is_published() || each.host_port != 0;
  };
  return next.is_slow && names_port(old) && !names_port(next);
}

bool MovesWithoutGap(const Project& project, const Service& service) {
  const Release& release = project.ReleaseOf(service);
  return release.storage == Storage::kNone && !release.needs_own_host() &&
         !project.HasWritten(release) && release.avoided_host.empty() &&
         release.order == "start-first";
}

bool AwaitsLostHost(const Project& project, const std::string& service) {
  return project.state.contains(service) &&
         project.ReleaseOf(project.state.at(service)).awaits_lost_host;
}

std::string Mismatch(const std::string& name,
                     const std::set<std::string>& wanted,
                     const std::string& where,
                     const std::set<std::string>& found) {
  return absl::StrCat(name, " is at [", absl::StrJoin(wanted, " "), "], but ",
                      where, " has [", absl::StrJoin(found, " "), "]");
}

}  // namespace

void Traffic::OnSteady(const Project& project, const std::string& service) {
  if (project.state.contains(service) && !IsOptional(service))
    floors_[project.IdOf(service)] = {project.state.at(service).replicas};
}

void Traffic::OnRolling(const Project& project, const std::string& service,
                        const State& next) {
  Floor& floor = floors_[project.IdOf(service)];
  if (floor.processes <= 0 || !project.state.contains(service))
    return Disturb(project.IdOf(service));
  const Service& before = project.state.at(service);
  // An undo replaces the instances with the former settings.
  const int least =
      next.contains(service) ? project.Remaining(before, next.at(service)) : 0;
  floor = {floor.processes - (before.replicas - least), false};
  lost_.erase(project.IdOf(service));
}

void Traffic::Plan(const Project& project, const State& next, bool is_move) {
  for (const auto& [name, service] : project.state) {
    const std::string app = project.IdOf(name);
    if (project.steady.contains(name) && next.contains(name) &&
        !IsOptional(name) && !project.is_group &&
        !project.ReleaseOf(service).has_own_addresses &&
        !GivesUpLatePort(project.ReleaseOf(service),
                         project.ReleaseOf(next.at(name))) &&
        !project.ReleaseOf(next.at(name)).has_own_addresses &&
        std::ranges::all_of(programs_.Live(app), [&](const Instance* each) {
          return programs_.Of(*each).works();
        }))
      planned_[app] = {is_move && MovesWithoutGap(project, service)
                           ? service.replicas
                           : project.Remaining(service, next.at(name)),
                       std::min(service.replicas, next.at(name).replicas)};
  }
  // The first requests are under way before the change begins.
  Tick();
  programs_.Tick();
}

void Traffic::Disturb(const std::string& app, int processes, bool is_planned) {
  if (!is_planned) planned_.erase(app);
  lost_.erase(app);
  floors_[app] = {std::max(0, floors_[app].processes - processes), false};
}

void Traffic::Promote(const Instance& replica) {
  primaries_[replica.app] = &replica;
  floors_[replica.app].is_untouched = false;
  for (Project& project : projects_) {
    if (replica.app.starts_with(project.IdOf("")))
      project.steady.erase(NameOf(replica.app));
  }
}

void Traffic::OnStarted(const Project& project, const Instance& instance) {
  const Floor& floor = floors_[instance.app];
  if (floor.is_untouched && floor.processes > 0 && !stack_.faults.lasting() &&
      AwaitsLostHost(project, NameOf(instance.app)) &&
      now() < checks_.first_fault() + kTimeOfSuspicion)
    checks_.Always(
        "a suspected host's instance gets no twin if it must not",
        std::ssize(stack_.instances.Running(instance.app)) <= floor.processes,
        instance.ToString());
}

void Traffic::OnEnded(const Project& project, const Instance& instance) {
  const std::string& app = instance.app;
  if (!instance.wait_status) {
    const Release& release = project.releases.at(instance.revision);
    const bool is_replaceable =
        floors_[app].processes > 0 && project.open_commands == 0 &&
        release.storage == Storage::kNone && !release.needs_own_host() &&
        !release.is_app && !project.HasWritten(release) &&
        !project.HasLately([&](const std::string& name, const Service& each) {
          return name == NameOf(app) &&
                 project.ReleaseOf(each).MayAwaitLostHost(each.replicas);
        });
    Disturb(app, 1);
    if (is_replaceable) lost_[app] = &instance;
    return;
  }
  const Instances::List left = stack_.instances.Running(app);
  if (floors_[app].processes > 0)
    checks_.Always("a service keeps its minimum",
                   std::ssize(left) >= floors_[app].processes,
                   instance.ToString(), " leaves ", left.size());
  if (!planned_.contains(app) || planned_.at(app).serving <= 0) return;
  const auto serving = std::ranges::count_if(
      left, [&](const Instance* each) { return programs_.Of(*each).listens; });
  checks_.Always("a planned change awaits its new instances",
                 serving >= planned_.at(app).serving, instance.ToString(),
                 " leaves ", serving);
  checks_.Always("a planned change cuts no request",
                 now() >= programs_.Of(instance).busy_until,
                 instance.ToString());
}

void Traffic::Tick() {
  for (Project& project : projects_) {
    for (const char* service : {"api", "db", "web"}) {
      const std::string app = project.IdOf(service);
      Elect(app);
      if (planned_.contains(app)) Call(project, service);
      if (lost_.contains(app)) CheckLoss(project, service);
    }
  }
}

// The instances of a service call its names all the time.
void Traffic::Call(const Project& project, const std::string& service) {
  const std::string app = project.IdOf(service);
  const Instances::List running = programs_.Live(app);
  Planned& planned = planned_.at(app);
  if (running.empty() || planned.serving <= 0) return;
  const Instance& caller =
      **std::ranges::min_element(running, {}, &Instance::started);
  const Addresses backends = Resolve(project, caller, service);
  bool is_refused = backends.empty() &&
                    programs_.Of(caller).release->storage == Storage::kNone;
  for (const Instance* each : running) {
    Programs::Process& process = programs_.Of(*each);
    if (process.release->is_slow && backends.contains(process.address)) {
      // A check that passes asks for requests.
      is_refused |= !process.listens && !process.release->has_health_check;
      process.busy_until = now() + kRequestTime;
    }
    if (process.release->storage != Storage::kVolumePerReplica) continue;
    const Addresses found = stack_.product.remote.kernels.at(each->host->name())
                                .Resolve(FullName(project, ReplicaName(*each)));
    const int index = NumberIn(each->Variable("QUORATE_INSTANCE_INDEX"));
    if (!found.empty() && index <= planned.kept &&
        planned.addresses.emplace(index, found).first->second != found)
      checks_.Always("a replica keeps its address", false, each->ToString());
  }
  if (is_refused)
    checks_.Always("a planned change refuses no call", false, app, " is at [",
                   absl::StrJoin(backends, " "), "]");
}

void Traffic::Elect(const std::string& app) {
  Instances::List replicas = stack_.instances.Running(app);
  std::erase_if(replicas, [&](const Instance* each) {
    return !programs_.Of(*each).release->has_primary;
  });
  if (replicas.empty()) return;
  const Instance*& primary = primaries_[app];
  if (primary == nullptr || primary->ended) Promote(*replicas[0]);
  for (const Instance* each : replicas)
    SetMarker(*each->host, PrimaryFileOf(app), each->host == primary->host);
}

// This limit is exact, so it needs the loss to be the only fault.
void Traffic::CheckLoss(const Project& project, const std::string& service) {
  const Instance& lost = *lost_.at(project.IdOf(service));
  const bool had_master = stack_.product.hosts.Beside(*lost.host).size() > 1;
  if (now() <
      *lost.ended + kTimeToReplace + (had_master ? kMasterFailover : 0s))
    return;
  lost_.erase(lost.app);
  if (checks_.HasOnlyFaultAt(*lost.ended) &&
      (!had_master || stack_.product.cluster.masters().size() > 1))
    checks_.Always("a lost instance is replaced in time",
                   std::ssize(programs_.Live(lost.app)) >=
                       project.state.at(service).replicas,
                   lost.ToString());
}

void Traffic::CheckServers(const Project& project, const std::string& service) {
  const std::string app = project.IdOf(service);
  const Instances::List running = programs_.Live(app);
  // The routes of an app are those of its instances' own releases.
  if ((!project.is_group && project.open_commands > 0) ||
      !project.state.contains(service) ||
      project.state.at(service).replicas == 0) {
    for (const Instance* each : running) programs_.Of(*each).served_at.clear();
    return;
  }
  for (const Instance* each : running) {
    const Programs::Process& process = programs_.Of(*each);
    const Release& release = project.is_group
                                 ? *process.release
                                 : project.ReleaseOf(project.state.at(service));
    if (release.has_primary || release.container != each->revision) continue;
    const bool is_old = now() > process.since + kTimeToPublish;
    for (const auto& [route, servers] : Published(release)) {
      if (floors_[app].is_untouched && floors_[app].processes > 0)
        checks_.Always("the last servers are not withdrawn", !servers.empty(),
                       route);
      if (is_old && FailsCheck(process.defect))
        checks_.WhenCalm("an unhealthy instance gets no requests",
                         now() - kTimeToPublish,
                         !servers.contains(process.address), each->ToString());
      // An instance that is about to be stopped is withdrawn first, and one
      // whose edit names a closed port keeps its former routes.
      if (!process.works() || !servers.empty() ||
          (release.is_misrouted && !process.release->is_misrouted))
        programs_.Of(*each).served_at[route] = now();
      const io::Instant since =
          programs_.Of(*each).served_at.emplace(route, now()).first->second;
      // A hook that has failed is repeated after up to a minute.
      if (now() > since + kTimeToPublish + (release.has_hooks ? 1min : 0s))
        checks_.WhenCalm("a service that works gets requests",
                         now() - kTimeToPublish, false, route, " lacks ",
                         each->ToString());
    }
  }
}

void Traffic::CheckTunnelsToLostHost() {
  for (auto& [id, process] : programs_.running) {
    const Host& host = *process.instance->host;
    if (process.release->is_app || !stack_.faults.IsLost(host) ||
        stack_.product.cluster.checks().IsGone(
            static_cast<const AgentNode&>(host))) {
      process.routed_callers.clear();
      continue;
    }
    for (const auto& [other_id, other] : programs_.running) {
      const Instance* const caller = other.instance;
      if (caller->host == &host) continue;
      if (stack_.product.remote.kernels.at(caller->host->name())
              .TunnelTo(process.address) == host.ip()) {
        process.routed_callers.insert(other_id);
      } else if (process.routed_callers.contains(other_id)) {
        checks_.Always("a host that the masters miss keeps its routes", false,
                       caller->ToString(), " has lost ", process.address);
      }
    }
  }
}

Traffic::Addresses Traffic::Resolve(const Project& project,
                                    const Instance& caller,
                                    const std::string& name) const {
  const KernelNetwork& kernel =
      stack_.product.remote.kernels.at(caller.host->name());
  Addresses found;
  for (const std::string& address : kernel.Resolve(FullName(project, name))) {
    found.merge(kernel.BackendsOf(address));
    for (const auto& [id, process] : programs_.running) {
      if (process.address == address) found.insert(address);
    }
  }
  return found;
}

std::map<std::string, Traffic::Addresses> Traffic::Published(
    const Release& release) const {
  std::map<std::string, Addresses> routes;
  for (const HaproxyNode* balancer : stack_.product.balancers) {
    if (!balancer->up() || stack_.faults.IsLost(*balancer) ||
        outdated.contains(balancer->name()))
      continue;
    const auto add = [&](const auto& route,
                         const std::set<io::Endpoint>& servers) {
      Addresses& found = routes[absl::StrCat(route, " at ", balancer->name())];
      for (const io::Endpoint& each : servers)
        found.insert(release.is_app ? each.ToString() : each.ip);
    };
    if (release.port != 0) add(release.port, balancer->Servers()[release.port]);
    if (!release.host_name.empty())
      add(release.host_name, balancer->ServersOfHost(release.host_name));
  }
  return routes;
}

std::string Traffic::CompareNames(const Project& project,
                                  const std::string& service,
                                  const Addresses& wanted) {
  const std::string app = project.IdOf(service);
  for (const auto& [id, process] : programs_.running) {
    const Instance& caller = *process.instance;
    // A host learns a project's names only while it runs one of its services.
    if (!caller.app.starts_with(project.IdOf("")) ||
        stack_.faults.IsLost(*caller.host) || IsOneShot(NameOf(caller.app)) ||
        (caller.app != app && !project.steady.contains(NameOf(caller.app))))
      continue;
    Addresses found = Resolve(project, caller, service);
    // Such a name also lists the instances that are in doubt.
    if (stack_.faults.lasting() && project.state.contains(service) &&
        project.ReleaseOf(project.state.at(service)).has_own_addresses)
      std::erase_if(found, [&](const std::string& each) {
        return !wanted.contains(each);
      });
    if (found != wanted)
      return Mismatch(app, wanted, caller.host->name(), found);
    for (const Instance* each : programs_.Live(app)) {
      const Programs::Process& replica = programs_.Of(*each);
      if (replica.release->storage != Storage::kVolumePerReplica) continue;
      found = Resolve(project, caller, ReplicaName(*each));
      if (found != Addresses{replica.address})
        return Mismatch(ReplicaName(*each), {replica.address},
                        caller.host->name(), found);
    }
  }
  return "";
}

std::string Traffic::CompareRoutes(const Project& project,
                                   const std::string& service) {
  if (IsOneShot(service)) return "";
  const std::string app = project.IdOf(service);
  Addresses wanted, claimants;
  for (const Instance* each : programs_.Live(app)) {
    const Programs::Process& process = programs_.Of(*each);
    if (!process.release->has_primary) {
      wanted.insert(process.address);
    } else if (primaries_[app] != nullptr &&
               primaries_[app]->host == each->host) {
      claimants.insert(process.address);
    }
  }
  if (claimants.empty()) return CompareServers(project, service, wanted);
  // The replicas of one host share a marker. If both claim the role, exactly
  // one of them gets the requests.
  std::string deviation;
  for (const std::string& primary : claimants) {
    Addresses servers = wanted;
    servers.insert(primary);
    deviation = CompareServers(project, service, servers);
    if (deviation.empty()) break;
  }
  return deviation;
}

std::string Traffic::CompareServers(const Project& project,
                                    const std::string& service,
                                    const Addresses& wanted) {
  const std::string app = project.IdOf(service);
  if (project.state.contains(service) && !project.changing.contains(service)) {
    for (const auto& [route, found] :
         Published(project.ReleaseOf(project.state.at(service)))) {
      if (found != wanted) return Mismatch(app, wanted, route, found);
    }
  }
  return project.is_group ? "" : CompareNames(project, service, wanted);
}

}  // namespace quorate::sim::stack::model
