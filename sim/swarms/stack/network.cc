// The team pay runs three apps on two cluster networks, upgrades and scales
// them, and the operator reloads firewalls. Each second, every instance looks
// up every app, and its connections are traced through the hosts' tables.
//
// * No address has two owners, and an app's address never changes.
// * No connection reaches the wrong app, or one that shares no network.
// * No connection to an app with instances fails. The leaders are needed only
//   when its instances change.

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

class ClusterNetworks final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    if (stack_.plan.at("network") == 0) return;
    for (const Member& app : apps_) {
      if (!Put(app, 1)) Fail(app.id(), " is refused");
    }
  }

  std::vector<Operation> Operations() override {
    return {{"network", [this](io::Random& random) { Change(random); },
             /*concurrent=*/true}};
  }

  void Tick() override {
    if (revision_ == 0 || now() < next_look_) return;
    next_look_ = now() + 1s;
    owners_.clear();
    for (const Member& app : apps_) {
      for (const Instance* each : stack_.instances.Running(app.id())) {
        const auto [owner, is_new] = owners_.emplace(AddressOf(*each), each);
        if (!is_new) Fail("the address ", owner->first, " has two owners");
      }
    }
    for (const Member& from : apps_) {
      for (const Instance* caller : stack_.instances.Running(from.id())) {
        for (const Member& to : apps_) Call(*caller, from, to);
      }
    }
  }

  void OnStarted(const Instance& instance) override {
    if (instance.app.starts_with("/pay/")) changed_at_ = now();
  }

  // The look of each second could miss the moment after a kill.
  void OnEnded(const Instance& instance) override {
    if (!instance.app.starts_with("/pay/")) return;
    changed_at_ = now();
    if (!instance.wait_status) return;
    next_look_ = now();
    Tick();
  }

  void CheckEnd() override {
    if (revision_ > 0 && connections_ == 0)
      Fail("no connection has crossed the cluster network");
  }

 private:
  struct Member {
    std::string id() const { return "/pay/" + name; }
    std::string name;
    std::vector<std::string> networks;  // Below /pay.
  };

  bool Put(const Member& app, uint64_t instances) {
    stack_.transcript.Add("$ mesos deploy ", app.id(), " with ", instances);
    const std::string own = std::exchange(stack_.mesos.login, LoginOf("bob"));
    const Terminal::Answer answer = stack_.mesos.Marathon(
        {.method = "PUT",
         .target = "/v2/apps" + app.id(),
         .body = absl::Substitute(
             R"({"user":"pay","cmd":"sleep 1000000","cpus":0.01,"mem":8,)"
             R"("instances":$0,"env":{"REVISION":"$1"},"container":{"type":)"
             R"("MESOS","portMappings":[]},"networks":[{"name":"/pay/$2"}]})",
             instances, ++revision_,
             absl::StrJoin(app.networks, R"("},{"name":"/pay/)"))});
    stack_.mesos.login = own;
    return answer.ok();
  }

  void Change(io::Random& random) {
    if (random.Below(4) != 0) {
      const Member& app = apps_[random.Below(apps_.size())];
      if (!Put(app, 1 + random.Below(2)))
        stack_.transcript.Add("it is refused");
      return;
    }
    const std::string name = agents()[random.Below(agents().size())]->name();
    stack_.transcript.Add("the firewall of ", name, " is reloaded");
    stack_.product.remote.kernels.at(name).FlushRules();
    restored_by_ = now() + 2s;
  }

  const KernelNetwork& KernelOf(const Instance& instance) const {
    return stack_.product.remote.kernels.at(instance.host->name());
  }
  std::string AddressOf(const Instance& instance) const {
    return KernelOf(instance).AddressOf(instance.spec.id);
  }

  // The instance that gets a packet from `caller` to `address`, or null.
  const Instance* Trace(const Instance& caller, const std::string& address) {
    const std::string* mark = KernelOf(caller).Find("marks", AddressOf(caller));
    if (mark == nullptr || !owners_.contains(address)) return nullptr;
    const Instance* server = owners_.at(address);
    const KernelNetwork& there = KernelOf(*server);
    const bool arrives =
        server->host == caller.host ||
        (KernelOf(caller).TunnelTo(address) == server->host->ip() &&
         there.TunnelTo(AddressOf(caller)) == caller.host->ip() &&
         there.Find("peers", caller.host->ip()) != nullptr);
    return arrives && there.Find("allowed", *mark + " . " + address) ? server
                                                                     : nullptr;
  }

  Path PathOf(const Instance& caller, const Member& to) {
    Path path =
        Path()
            .Program(*caller.host)
            .App(to.id())
            .Unless(now() <= restored_by_, "a firewall was just reloaded");
    const io::Instant unheard =
        stack_.outages.HeldUpSince(Path().Marathon(), now()) -
        Outages::kReplacement;
    if (changed_at_ >= unheard) path.Marathon();
    return path;
  }

  void Call(const Instance& caller, const Member& from, const Member& to) {
    const Instances::List servers = stack_.instances.Running(to.id());
    const auto shared = std::ranges::find_first_of(from.networks, to.networks);
    if (shared == from.networks.end()) {
      for (const Instance* server : servers) {
        if (Trace(caller, AddressOf(*server)) != nullptr)
          Fail(from.id(), " reaches ", to.id(), " without a shared network");
      }
      return;
    }
    const bool is_due = std::ranges::any_of(servers, [&](const Instance* each) {
      return now() > each->started + 2s;
    });
    const std::set<std::string> backends = Look(caller, to, *shared);
    bool works = !backends.empty();
    for (const std::string& backend : backends) {
      const Instance* server = Trace(caller, backend);
      works &= server != nullptr;
      if (server != nullptr && server->app != to.id())
        Fail("a connection to ", to.id(), " reaches ", server->ToString());
    }
    connections_ += works ? 1 : 0;
    if (is_due && Breaks("a connection in the cluster network works",
                         PathOf(caller, to), now() - 2s, !works)) {
      Fail("a connection is refused: from ", caller.ToString(), " to ", to.id(),
           " at [", absl::StrJoin(backends, " "), "]");
    }
  }

  std::set<std::string> Look(const Instance& caller, const Member& to,
                             const std::string& network) {
    const std::string address =
        absl::StrJoin(KernelOf(caller).Resolve(absl::StrCat(
                          to.name, ".", network, ".pay.quorate.internal.")),
                      " ");
    if (address.empty()) return {};
    if (addresses_.emplace(to.name, address).first->second != address)
      Fail("an app's address changes: ", to.id(), " now has ", address);
    return KernelOf(caller).BackendsOf(address);
  }

  const std::vector<Member> apps_ = {{"till", {"front"}},
                                     {"gateway", {"front", "back"}},
                                     {"ledger", {"back"}}};
  int revision_ = 0;
  int64_t connections_ = 0;
  io::Instant next_look_;
  io::Instant changed_at_;  // When an instance last started or ended.
  io::Instant restored_by_;
  std::map<std::string, const Instance*> owners_;  // By address.
  std::map<std::string, std::string> addresses_;   // By the app's name.
};

}  // namespace

std::unique_ptr<Feature> NewNetwork(Stack& stack) {
  return std::make_unique<ClusterNetworks>(stack);
}

}  // namespace quorate::sim::stack
