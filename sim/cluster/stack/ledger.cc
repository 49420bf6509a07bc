#include "sim/cluster/stack/ledger.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "sim/world/process_disk.h"
#include "sim/world/script.h"

namespace quorate::sim::stack {
namespace {

constexpr io::Duration kCatchUpTime = 15s;
constexpr int kLedgerPort = 5432;
// A simulated command sees the files of its host, which has one member.
constexpr char kReadyFile[] = "/ledger-ready";
constexpr char kPrimaryFile[] = "/ledger-primary";
constexpr char kLedgerFile[] = R"(
services:
  db:
    image: $0
    ports: ['$1:5432']
    volumes: ['rows:/data']
    deploy: {replicas: 3}
    healthcheck: {test: test -e $2, interval: 3s, start_period: 30s}
    x-primary: {command: test -e $3, interval: 2s}
volumes:
  rows: {name: '{{.Service.Name}}-{{.Task.Slot}}'}
)";

void SetFlagFile(Host& host, const char* path, bool present) {
  const auto place = host.files().Locate(path);
  if (!place.ok() || (place->node != nullptr) == present) return;
  if (present) return AppendToFile(host.files(), path, "");
  host.files().Link(*place->directory, place->name, nullptr);
}

}  // namespace

Exit Ledger::Run(const std::string& line) {
  return stack_.mesos.Run(line, {.user = "admin"});
}

Exit Ledger::Deploy(const std::string& flags) {
  const std::string image = absl::StrCat("registry.test/ledger:", ++release_);
  stack_.product.remote.images[image].command =
      absl::StrCat("echo ", release_, "; sleep 1000000");
  stack_.mesos.files["/ledger/compose.yaml"] = absl::Substitute(
      kLedgerFile, image, kLedgerPort, kReadyFile, kPrimaryFile);
  return Run("deploy /ledger " + flags);
}

Exit Ledger::Replace(int index, const std::string& flags) {
  ++replacements_[index];
  return Run(absl::StrCat("replace ", kApp, "-", index, " ", flags));
}

Exit Ledger::Restore(const std::string& arguments) {
  for (int index = 1; index <= kReplicas; ++index) ++replacements_[index];
  return Run("volume restore " + arguments);
}

int Ledger::IndexOf(const Instance& member) {
  int index = 0;
  return absl::SimpleAtoi(member.Variable("QUORATE_INSTANCE_INDEX"), &index)
             ? index
             : 0;
}

void Ledger::OnStarted(const Instance& instance) {
  if (instance.app != kApp) return;
  Tick();
  Transcript& transcript = stack_.transcript;
  const int index = IndexOf(instance);
  // A member that was replaced may run on until its agent learns of that.
  for (const Instance* other : stack_.instances.Running(kApp)) {
    if (other != &instance && other->host == instance.host &&
        stack_.Breaks("replicas have a host each",
                      replacements_.contains(IndexOf(*other))
                          ? Path().Marathon().Program(*other->host)
                          : Path(),
                      stack_.world.now(), true))
      return transcript.Fail("two replicas share ", instance.host->name());
  }
  const std::string volume = stack_.SourceOfMount(instance, "/data");
  if (volume.empty())
    return transcript.Fail("replica ", index, " has no volume");
  const std::string owner = instance.ReadOnHost(volume + "/owner");
  if (owner == absl::StrCat(index)) return;
  const int allowed =
      replacements_.contains(index) ? replacements_.at(index) : 0;
  if (!owner.empty() || empty_starts_[index] > allowed)
    return transcript.Fail("replica ", index, " starts without its own data");
  ProcessDisk disk(
      instance.host->files(), [](io::Duration) { return absl::OkStatus(); },
      [] { return io::WallTime(); });
  if (disk.WriteFileDurably(volume + "/owner", absl::StrCat(index)).ok())
    ++empty_starts_[index];
}

void Ledger::Tick() {
  if (primary_ != nullptr && primary_->ended) primary_ = nullptr;
  for (const Instance* each : stack_.instances.Running(kApp)) {
    if (!each->host->up()) continue;
    if (primary_ == nullptr && elects && IsReady(*each)) Promote(each);
    SetFlagFile(*each->host, kReadyFile, IsReady(*each));
    SetFlagFile(*each->host, kPrimaryFile, each == primary_);
  }
}

void Ledger::Promote(const Instance* member) {
  primary_ = member;
  promoted_at_ = stack_.world.now();
  ++promotions_;
  stack_.transcript.Add("the primary is ",
                        member ? member->ToString() : "gone");
}

const Instance* Ledger::Member(int index) const {
  for (const Instance* each : stack_.instances.Running(kApp)) {
    if (IndexOf(*each) == index) return each;
  }
  return nullptr;
}

bool Ledger::IsReady(const Instance& member) const {
  return stack_.world.now() >= member.started + kCatchUpTime &&
         !broken_releases.contains(member.revision);
}

int Ledger::CountReady() const {
  return static_cast<int>(std::ranges::count_if(
      stack_.instances.Running(kApp),
      [this](const Instance* each) { return IsReady(*each); }));
}

bool Ledger::IsWhole() const {
  return CountReady() == kReplicas &&
         std::ranges::count(stack_.instances.Running(kApp), release_,
                            &Instance::revision) == kReplicas;
}

std::string Ledger::Resolve(const Host& host, const std::string& name) const {
  return absl::StrJoin(stack_.product.remote.kernels.at(host.name())
                           .Resolve(name + ".default.ledger.quorate.internal."),
                       " ");
}

std::set<std::string> Ledger::AddressesOf(const Instance* member) const {
  if (member == nullptr) return {};
  return {stack_.product.remote.kernels.at(member->host->name())
              .AddressOf(member->spec.id)};
}

bool Ledger::Leads(const Host& host, const std::string& name,
                   const Instance* member) const {
  const std::string address = Resolve(host, name);
  return !address.empty() &&
         stack_.product.remote.kernels.at(host.name()).BackendsOf(address) ==
             AddressesOf(member);
}

bool Ledger::PortLeadsTo(const Instance* member) const {
  return std::ranges::all_of(
      stack_.SoundBalancers(), [&](const HaproxyNode* balancer) {
        const auto servers = balancer->Servers()[kLedgerPort];
        std::set<std::string> addresses;
        for (const io::Endpoint& server : servers) addresses.insert(server.ip);
        return addresses == AddressesOf(member);
      });
}

}  // namespace quorate::sim::stack
