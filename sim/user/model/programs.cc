#include "sim/user/model/programs.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/world/containers.h"
#include "sim/world/script.h"

namespace quorate::sim::stack::model {
namespace {

std::string MarkerOf(Defect defect, const Release& release) {
  return absl::StrCat("/defect", static_cast<int>(defect), "-",
                      release.container);
}

std::string Upon(Defect defect, const Release& release, const char* action) {
  return release.Reveals(defect) || defect == Defect::kQuits
             ? absl::StrCat("test -e ", MarkerOf(defect, release), " && ",
                            action, "; ")
             : "";
}

}  // namespace

std::string ScriptOf(const std::string& service, const Release& release) {
  return absl::StrCat("echo ", release.container, "; sleep 0.3; ",
                      release.ignores_stop ? "trap '' TERM; " : "",
                      Upon(Defect::kCrashes, release, "exit 1"),
                      Upon(Defect::kQuits, release, "exit 0"),
                      Upon(Defect::kOutOfMemory, release, "allocate 999"),
                      service == kMigration ? "sleep 2" : "sleep 1000000");
}

std::string CheckOf(const Release& release) {
  return Upon(Defect::kUnhealthy, release, "exit 1") +
         Upon(Defect::kCheckHangs, release, "sleep 999") + "true";
}

std::string HookOf(const Release& release) {
  return Upon(Defect::kHookFails, release, "exit 1") + "true";
}

std::string PrimaryFileOf(const std::string& app) {
  return "/primary" + absl::StrReplaceAll(app, {{"/", "-"}});
}

void SetMarker(Host& host, const std::string& path, bool exists) {
  FileSystem& files = host.files();
  if (files.root()->children.contains(path.substr(1)) == exists) return;
  exists ? AppendToFile(files, path, "")
         : files.Link(*files.root(), path.substr(1), nullptr);
}

void MountSharedStorage(Stack& stack) {
  for (AgentNode* agent : stack.product.cluster.agents()) {
    FileSystem& files = agent->files();
    const auto table = files.Find("/proc/self/mountinfo", true);
    if (table.ok() && !(*table)->content.empty()) continue;
    if (files.MakeDirectories("/mnt/shared/api", {}).ok() &&
        files.MakeDirectories("/proc/self", {}).ok())
      AppendToFile(files, "/proc/self/mountinfo", "2 1 0:9 / /mnt/shared rw\n");
  }
}

const char* Describe(Defect defect) {
  constexpr const char* kTexts[] = {"works",
                                    "crashes",
                                    "exits with 0",
                                    "runs out of memory",
                                    "is unhealthy",
                                    "hangs in its check",
                                    "fails in its hook",
                                    "listens on no port",
                                    "listens on another port",
                                    "drops connections"};
  return kTexts[static_cast<int>(defect)];
}

Programs::Programs(Stack& stack) : stack_(stack) {
  for (HaproxyNode* balancer : stack.product.balancers) {
    balancer->reaches = [this, balancer](const io::Endpoint& server) {
      const Network& network = balancer->network();
      return std::ranges::any_of(running, [&](const auto& each) {
        const Process& process = each.second;
        const Host& host = *process.instance->host;
        const bool is_mapped = host.ip() == server.ip;
        return (process.address == server.ip || is_mapped) &&
               process.Answers(is_mapped ? kMainPort : server.port) &&
               host.up() && network.Reaches(balancer->ip(), host.ip()) &&
               network.Reaches(host.ip(), balancer->ip());
      });
    };
  }
}

void Programs::OnStarted(const Instance& instance, const Release& release) {
  const KernelNetwork& kernel =
      stack_.product.remote.kernels.at(instance.host->name());
  Process& process = running[instance.spec.id] = {
      &instance, &release,
      release.is_app ? instance.address.ToString()
                     : kernel.AddressOf(instance.spec.id)};
  Update(process, /*is_new=*/true);
  OnDiskFault();
}

void Programs::OnDiskFault() {
  for (auto& [id, process] : running) {
    process.may_lack_output |=
        process.instance->host->files().full() &&
        stack_.world.now() < process.instance->started + 100ms;
  }
}

void Programs::Tick() {
  Instances::List failing;
  for (auto& [id, process] : running) {
    Update(process, /*is_new=*/false);
    if (EndsProcess(process.defect) &&
        stack_.world.now() > process.instance->started + 1s)
      failing.push_back(process.instance);
  }
  // Their scripts are past the point at which they look for a defect.
  for (const Instance* each : failing) {
    if (each->host->up() && Kiosk::AgentOf(*each).running())
      Kiosk::Crash(*each);
  }
}

void Programs::Update(Process& process, bool is_new) {
  const Instance& instance = *process.instance;
  const Release& release = *process.release;
  const io::Instant now = stack_.world.now();
  Defect defect = release.defect;
  for (const Episode& each : episodes) {
    if (defect == Defect::kNone && each.app == instance.app &&
        now >= each.from && now < each.until &&
        (each.host == nullptr || each.host == instance.host) &&
        release.Reveals(each.defect))
      defect = each.defect;
  }
  const bool listens = defect != Defect::kNeverListens &&
                       (!release.is_slow ||
                        now >= instance.started + release.start_seconds * 1s);
  io::ContainerSockets& sockets =
      instance.host->containers().sockets[instance.spec.id];
  sockets.connections = now < process.busy_until ? 1 : 0;
  if (!is_new && defect == process.defect && listens == process.listens) return;
  process.defect = defect;
  process.listens = listens;
  process.since = now;
  sockets.listening.assign(listens ? 1 : 0,
                           defect == Defect::kWrongPort ? 81 : kMainPort);
  if (release.has_metrics) sockets.listening.push_back(kMetricsPort);
  for (int kind = 1; !IsOfPort(Defect{kind}); ++kind)
    SetMarker(*instance.host, MarkerOf(Defect{kind}, release),
              Defect{kind} == defect);
}

Instances::List Programs::Live(const std::string& app) const {
  Instances::List live = stack_.instances.Running(app);
  std::erase_if(live, [this](const Instance* each) {
    return stack_.faults.IsLost(*each->host);
  });
  return live;
}

}  // namespace quorate::sim::stack::model
