#include "sim/stack/model/traffic.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/containers/containers.h"
#include "sim/containers/script.h"

namespace quorate::sim::stack::model {
namespace {

constexpr io::Duration kTimeToListen = 12s;
constexpr io::Duration kRequestTime = 8s;
constexpr io::Duration kTimeToReplace = 15s;

bool Listens(const Project& project, const Instance& instance,
             io::Instant now) {
  return !project.releases.at(instance.revision).is_slow ||
         now >= instance.started + kTimeToListen;
}

std::string FullName(const Project& project, const std::string& name) {
  return absl::StrCat(name, ".default.", project.name, ".quorate.internal.");
}

std::string Mismatch(const std::string& name,
                     const std::set<std::string>& wanted,
                     const std::string& where,
                     const std::set<std::string>& found) {
  return absl::StrCat(name, " is at [", absl::StrJoin(wanted, " "), "], but ",
                      where, " has [", absl::StrJoin(found, " "), "]");
}

}  // namespace

void Traffic::Plan(const Project& project, const State& next) {
  for (const auto& [name, service] : project.state) {
    const std::string app = project.IdOf(name);
    const bool listens = std::ranges::all_of(
        stack_.instances.Running(app),
        [&](const Instance* each) { return Listens(project, *each, now()); });
    if (!listens || !project.steady.contains(name) || !next.contains(name) ||
        IsOptional(name) || service.replicas == 0)
      continue;
    planned_[app] = {now(), std::min(service.replicas, next.at(name).replicas)};
  }
}

void Traffic::Disturb(const std::string& app) {
  planned_.erase(app);
  lost_at_.erase(app);
}

void Traffic::Promote(const Instance& replica) {
  primaries_[replica.app] = &replica;
  for (Project& project : projects_) {
    if (replica.app == project.IdOf("db")) project.steady.erase("db");
  }
}

void Traffic::OnStarted(const Project& project, const Instance& instance) {
  io::ContainerSockets& sockets =
      instance.host->containers().sockets[instance.spec.id] = {};
  if (Listens(project, instance, now())) sockets.listening = {80};
}

void Traffic::OnEnded(const Project& project, const Instance& instance) {
  if (!instance.wait_status) {
    planned_.erase(instance.app);
    lost_at_[instance.app] = now();
  }
  if (!planned_.contains(instance.app)) return;
  const int replicas = planned_.at(instance.app).replicas;
  const auto serving = std::ranges::count_if(
      stack_.instances.Running(instance.app),
      [&](const Instance* each) { return Listens(project, *each, now()); });
  if (BreaksPlan("a planned change stops one instance at a time", instance.app,
                 serving < replicas - 1))
    stack_.transcript.Fail("a planned change stops too many instances\n",
                           instance.ToString(), " leaves ", serving);
  if (replicas > 1 &&
      BreaksPlan("a planned change cuts no request", instance.app,
                 now() < busy_until_[instance.spec.id]))
    stack_.transcript.Fail("an instance is stopped during a request\n",
                           instance.ToString());
}

bool Traffic::BreaksPlan(const char* check, const std::string& app,
                         bool has_failed) {
  return stack_.Breaks(check, Path().Marathon().Agents(),
                       planned_.at(app).since, has_failed);
}

void Traffic::Tick(bool is_obstructed) {
  for (Project& project : projects_) {
    if (project.is_group) continue;
    if (project.has_primary) Elect(project);
    CheckAddresses(project);
    for (const char* service : {"api", "web"}) {
      if (project.storage.empty() ||
          project.storage.at(service) != Storage::kNone)
        continue;
      Call(project, service);
      CheckLoss(project, service, is_obstructed);
    }
  }
}

// The instances of a service call its name all the time.
void Traffic::Call(const Project& project, const std::string& service) {
  const std::string app = project.IdOf(service);
  const Instances::List running = stack_.instances.Running(app);
  if (running.empty()) return;
  std::set<std::string> backends = Resolve(project, *running[0], service);
  bool is_refused = backends.empty() && planned_.contains(app) &&
                    planned_.at(app).replicas > 1;
  for (const Instance* each : running) {
    if (!project.releases.at(each->revision).is_slow) continue;
    const bool is_called = backends.contains(AddressOf(*each));
    if (!Listens(project, *each, now())) {
      // The only instance gets the calls, which have nowhere else to go.
      is_refused |= is_called && running.size() > 1;
      continue;
    }
    if (is_called) busy_until_[each->spec.id] = now() + kRequestTime;
    io::ContainerSockets& sockets =
        each->host->containers().sockets[each->spec.id];
    sockets.listening = {80};
    sockets.connections = now() < busy_until_[each->spec.id] ? 1 : 0;
  }
  if (planned_.contains(app) &&
      BreaksPlan("a planned change refuses no call", app, is_refused))
    stack_.transcript.Fail("a planned change refuses a call\n", app, " is at [",
                           absl::StrJoin(backends, " "), "]");
}

void Traffic::CheckAddresses(const Project& project) {
  const auto planned = planned_.find(project.IdOf("db"));
  if (planned == planned_.end()) return;
  for (const Instance* each : stack_.instances.Running(planned->first)) {
    const int index = NumberIn(each->Variable("QUORATE_INSTANCE_INDEX"));
    const std::set<std::string> found =
        stack_.product.remote.kernels.at(each->host->name())
            .Resolve(FullName(project, absl::StrCat("db-", index)));
    if (!found.empty() &&
        planned->second.addresses.emplace(index, found).first->second != found)
      stack_.transcript.Fail("the address of a replica changes\n",
                             each->ToString());
  }
}

void Traffic::Elect(Project& project) {
  const Instances::List replicas = stack_.instances.Running(project.IdOf("db"));
  const Instance*& primary = primaries_[project.IdOf("db")];
  if (!replicas.empty() && (primary == nullptr || primary->ended))
    Promote(*replicas[0]);
  for (const Instance* each : replicas) {
    FileSystem& files = each->host->files();
    const std::string file = project.PrimaryFile();
    const bool leads = each->host == primary->host;
    if (!each->host->up() || files.Find(file, true).ok() == leads) continue;
    leads ? AppendToFile(files, file, "")
          : files.Link(*files.root(), file.substr(1), nullptr);
  }
}

void Traffic::CheckLoss(const Project& project, const std::string& service,
                        bool is_obstructed) {
  const auto lost = lost_at_.find(project.IdOf(service));
  if (lost == lost_at_.end()) return;
  const bool is_short = project.state.contains(service) &&
                        std::ssize(stack_.instances.Running(lost->first)) <
                            project.state.at(service).replicas;
  if (!is_short || is_obstructed || project.open_commands > 0 ||
      !project.changing.empty() || project.IsDefective(project.state)) {
    lost_at_.erase(lost);
  } else if (stack_.Breaks("a lost instance is replaced",
                           Path().Marathon().Launches(), now() - kTimeToReplace,
                           now() > lost->second + kTimeToReplace)) {
    stack_.transcript.Fail("a lost instance is not replaced\n", lost->first);
  }
}

std::string Traffic::AddressOf(const Instance& instance) const {
  return stack_.product.remote.kernels.at(instance.host->name())
      .AddressOf(instance.spec.id);
}

// Returns the addresses at which the connections to `name` arrive.
std::set<std::string> Traffic::Resolve(const Project& project,
                                       const Instance& caller,
                                       const std::string& name) const {
  const KernelNetwork& kernel =
      stack_.product.remote.kernels.at(caller.host->name());
  std::set<std::string> found;
  for (const std::string& address : kernel.Resolve(FullName(project, name)))
    found.merge(kernel.BackendsOf(address));
  return found;
}

std::string Traffic::CompareReplicas(const Project& project,
                                     const Instance& caller,
                                     const Instances::List& replicas) {
  for (const Instance* each : replicas) {
    const std::string name = absl::StrCat(
        NameOf(each->app), "-", each->Variable("QUORATE_INSTANCE_INDEX"));
    const std::set<std::string> found = Resolve(project, caller, name);
    if (found != std::set{AddressOf(*each)})
      return Mismatch(name, {AddressOf(*each)}, caller.host->name(), found);
  }
  return "";
}

std::string Traffic::CompareRoutes(const Project& project,
                                   const std::string& service) {
  if (project.is_group) return "";
  const std::string app = project.IdOf(service);
  const Instances::List running = stack_.instances.Running(app);
  std::set<std::string> wanted;
  for (const Instance* each : running) {
    if (!primaries_.contains(app) || primaries_.at(app) == each)
      wanted.insert(AddressOf(*each));
  }
  for (const Instance& caller : stack_.instances.history()) {
    // A host learns a project's names only while it runs one of its services.
    if (caller.ended || !caller.app.starts_with(project.IdOf("")) ||
        (caller.app != app && !project.steady.contains(NameOf(caller.app))))
      continue;
    const std::set<std::string> found = Resolve(project, caller, service);
    if (found != wanted)
      return Mismatch(app, wanted, caller.host->name(), found);
    if (project.storage.at(service) != Storage::kVolumePerReplica) continue;
    std::string deviation = CompareReplicas(project, caller, running);
    if (!deviation.empty()) return deviation;
  }
  if (running.empty() || !project.releases.at(running[0]->revision).has_port)
    wanted.clear();
  for (const HaproxyNode* balancer : stack_.SoundBalancers()) {
    const auto servers = balancer->Servers()[project.PortOf(service)];
    std::set<std::string> found;
    for (const io::Endpoint& server : servers) found.insert(server.ip);
    if (found != wanted) return Mismatch(app, wanted, balancer->name(), found);
  }
  return "";
}

}  // namespace quorate::sim::stack::model
