// The Compose project "booth" has no health checks, and its instances listen
// only 12 s after their start. The file declares the port of `till`, and not
// that of `stock`. The operator releases it, drains hosts and shuts them down.
//
// * No call reaches an instance that does not listen, and no
//   instance ends during a request, which takes 8 s.
// * Under any fault, an agent that lets its host shut down has no task left.

#include <algorithm>
#include <map>

#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "sim/containers/containers.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

constexpr io::Duration kTimeToListen = 12s;
constexpr io::Duration kRequestTime = 8s;
constexpr char kBoothFile[] = R"(services:
  till: {image: registry.test/booth:1, environment: [RELEASE=$0], ports: ['8090:80']}
  stock: {image: registry.test/booth:1, environment: [RELEASE=$0], scale: 2})";

class PlannedChanges final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    if (stack_.plan.at("planned-change") == 0) return;
    stack_.product.remote.images["registry.test/booth:1"].command =
        "sleep 1000000";
    Release();
    stack_.world.RunFor(kTimeToListen);
  }

  std::vector<Operation> Operations() override {
    return {{"planned-change", [this](io::Random& random) { Change(random); }}};
  }

  void Repair() override {
    if (release_ > 0) Release();
  }

  void Tick() override {
    for (const char* service : {"till", "stock"}) {
      for (const Instance* each : Running(service)) {
        io::ContainerSockets& sockets =
            each->host->containers().sockets[each->spec.id];
        if (Listens(*each)) sockets.listening = {80};
        sockets.connections = now() < busy_until_[each->spec.id] ? 1 : 0;
        Call(*each, service);
      }
    }
  }

  void OnEnded(const Instance& instance) override {
    if (instance.wait_status && instance.app.starts_with("/booth/") &&
        IsPromised() && now() < busy_until_[instance.spec.id])
      Fail(instance.ToString(), " is stopped during a request");
  }

 private:
  Instances::List Running(const std::string& service) const {
    return stack_.instances.Running("/booth/" + service);
  }
  bool Listens(const Instance& instance) const {
    return now() >= instance.started + kTimeToListen;
  }
  bool IsPromised() {
    return began_ &&
           Judge("a planned change refuses no call",
                 Path().Marathon().Agents().Unless(!was_sound_, kUnsound),
                 *began_);
  }
  const KernelNetwork& KernelOf(const Instance& instance) const {
    return stack_.product.remote.kernels.at(instance.host->name());
  }

  void Call(const Instance& caller, const std::string& service) {
    const KernelNetwork& kernel = KernelOf(caller);
    std::set<std::string> backends = kernel.BackendsOf(absl::StrJoin(
        kernel.Resolve(service + ".default.booth.quorate.internal."), " "));
    const bool is_promised = IsPromised();
    if (backends.empty() && is_promised)
      return Fail("a call to ", service, " has no server");
    for (const Instance* each : Running(service)) {
      if (Listens(*each) &&
          backends.erase(KernelOf(*each).AddressOf(each->spec.id)) > 0)
        busy_until_[each->spec.id] = now() + kRequestTime;
    }
    if (!backends.empty() && is_promised)
      Fail("a call to ", service, " is refused at ", *backends.begin());
  }

  void Change(io::Random& random) {
    const Instances::List tills = Running("till");
    if (tills.empty()) return;
    was_sound_ =
        stack_.IsSound() &&
        std::ranges::all_of(Running("stock"),
                            [this](auto* each) { return Listens(*each); }) &&
        Listens(*tills.front());
    began_ = now();
    AgentNode& host = **std::ranges::find(agents(), tills.front()->host);
    const uint64_t kind = random.Below(3);
    // The only host has nowhere to send its instances.
    if (kind == 2 && agents().size() < 2) began_.reset();
    if (kind == 0) Release();
    if (kind == 1 && stack_.drained == nullptr && agents().size() > 1)
      Drain(host);
    if (kind == 2) ShutDown(host, random);
    began_.reset();
  }

  void Release() {
    stack_.mesos.files["/booth/compose.yaml"] =
        absl::Substitute(kBoothFile, ++release_);
    ExpectSuccess(stack_.mesos.Run("deploy /booth --force", {.user = "admin"}),
                  Path::Rollout("/booth/"));
  }

  // hosts.cc repairs a drain that cannot be ended here.
  void Drain(AgentNode& host) {
    stack_.drained = &host;
    stack_.shop.is_drained_at_once = false;
    stack_.shop.Allow(kDb, 0);
    const RunOptions admin{.user = "admin"};
    stack_.mesos.Run("drain --require_marathon " + host.ip(), admin);
    if (!stack_.mesos.Run("drain --reactivate " + host.ip(), admin).status.ok())
      return;
    stack_.world.RunFor(30s);
    stack_.drained = nullptr;
  }

  void ShutDown(AgentNode& host, io::Random& random) {
    if (!host.up() || !host.running()) return;
    stack_.transcript.Add("$ ssh ", host.name(), " systemctl reboot");
    stack_.shop.Allow(kDb, 0);
    host.process()->Later(0s, "SIGPWR",
                          [&host] { host.role()->PrepareForPowerOff(); });
    for (int i = 0; i < 4 * 240 && host.running() && !stack_.world.failure();
         ++i) {
      stack_.outages.NoteDrain(host);
      for (const auto& [id, app] : stack_.shop.file) {
        if (!IsPromised()) stack_.shop.Allow(id, 0);
      }
      stack_.world.RunUntil([&] { return !host.running(); }, 250ms);
    }
    if (host.running() && IsPromised()) Fail("a shutdown does not end");
    const bool is_orderly =
        !host.running() && host.ended()->message.ends_with("shut down now");
    for (const Instance& each : stack_.instances.history()) {
      if (is_orderly && each.host == &host && !each.ended)
        Fail("a shutdown leaves ", each.ToString(), " to the init system");
    }
    stack_.faults.PowerOff(host, random.Between(1s, 2min));
    stack_.world.RunFor(kTimeToListen + 10s);
  }

  int release_ = 0;
  std::optional<io::Instant> began_;  // It is set during a change.
  bool was_sound_ = false;
  std::map<std::string, io::Instant> busy_until_;  // By container id.
};

}  // namespace

std::unique_ptr<Feature> NewPlannedChanges(Stack& stack) {
  return std::make_unique<PlannedChanges>(stack);
}

}  // namespace quorate::sim::stack
