#include "scenarios/runner/extra_fault.h"

#include <glog/logging.h>

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "scenarios/runner/kept_seeds.h"
#include "sim/checkers/log/log_agreement.h"
#include "sim/cluster/nodes/node.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"

namespace quorate::scenarios {
namespace {

using sim::Fault;
using sim::Host;
using sim::Process;
using sim::World;

constexpr io::Duration kDiskStall = 51ms;
constexpr io::Duration kSlowLoop = 50ms;
constexpr io::Duration kSlowFor = 1s;

// The target of a fault: `host`, or the link from `host` to `other`.
struct Target {
  Host* host = nullptr;
  Host* other = nullptr;
};

struct Kind {
  const char* name;
  FaultClass fault_class;
  bool of_link;
  Fault sign;  // The counter that shows that the fault took effect.
  // Injects the fault. Returns false if it does not apply to the target.
  bool (*inject)(World&, io::Random&, const Target&);
};

// Returns the host's main process, or null if it is not running.
Process* MainProcess(const Host& host) {
  for (const auto& process : host.processes()) {
    if (process->alive() && process->name() == host.name()) {
      return process.get();
    }
  }
  return nullptr;
}

void SleepFor(World& world, Host& host, io::Duration time) {
  host.Suspend();
  world.After(time, "wakes from an extra fault", [&host] { host.Wake(); });
}

bool Doze(World& world, io::Random& random, const Target& target) {
  SleepFor(world, *target.host, random.Between(10ms, 300ms));
  return true;
}

bool Clog(World&, io::Random& random, const Target& target) {
  target.host->network().Clog(target.host->ip(), target.other->ip(),
                              random.Between(10ms, 300ms));
  return true;
}

bool Reset(World&, io::Random&, const Target& target) {
  target.host->network().ResetConnections(target.host->ip(),
                                          target.other->ip());
  return true;
}

// Leaves alone a stall that the scenario sets, before or during this fault.
bool StallDisk(World& world, io::Random&, const Target& target) {
  Host& host = *target.host;
  if (host.disk_stall() != io::Duration::zero()) return false;
  host.SetDiskStall(kDiskStall, world.elapsed() + kSlowFor);
  world.After(kSlowFor, "disk is well again", [&host] {
    if (host.disk_stall() == kDiskStall) host.SetDiskStall({});
  });
  return true;
}

bool SlowDown(World& world, io::Random&, const Target& target) {
  Process* process = MainProcess(*target.host);
  if (process == nullptr) return false;
  process->SetSlowLoop(kSlowLoop);
  world.After(kSlowFor, "is fast again",
              [process] { process->SetSlowLoop(io::Duration::zero()); });
  return true;
}

bool JumpClock(World&, io::Random& random, const Target& target) {
  target.host->clock().JumpWall(random.Between(-1h, 1h));
  return true;
}

// Restarts the host as a supervisor would, unless the scenario manages its
// processes.
void StartAgain(Host& host) {
  if (auto* node = dynamic_cast<sim::Node*>(&host)) {
    node->Restart();
  } else if (host.ensemble == nullptr && host.processes().empty()) {
    host.Boot();
  }
}

void StartLater(World& world, io::Random& random, Host& host) {
  world.After(random.Between(1s, 20s), "starts after an extra fault",
              [&host] { StartAgain(host); });
}

bool Kill(World& world, io::Random& random, const Target& target) {
  Process* process = MainProcess(*target.host);
  if (process == nullptr) return false;
  process->Kill();
  StartLater(world, random, *target.host);
  return true;
}

bool LosePower(World& world, io::Random& random, const Target& target) {
  target.host->LosePower();
  StartLater(world, random, *target.host);
  return true;
}

bool Sleep(World& world, io::Random& random, const Target& target) {
  SleepFor(world, *target.host, random.Between(10s, 2min));
  return true;
}

bool Isolate(World& world, io::Random& random, const Target& target) {
  sim::Network& network = target.host->network();
  const std::string ip = target.host->ip();
  std::vector<std::string> others;
  for (const auto& [other, host] : network.hosts()) {
    if (other != ip) others.push_back(other);
  }
  for (const std::string& other : others) {
    network.Cut(ip, other);
    network.Cut(other, ip);
  }
  world.After(random.Between(5s, 2min), "extra cut ends",
              [&network, ip, others] {
                for (const std::string& other : others) {
                  network.ClearFaults(ip, other);
                  network.ClearFaults(other, ip);
                }
              });
  return true;
}

// The next sync on the disk fails, which ends the calling process.
bool FailSync(World& world, io::Random& random, const Target& target) {
  Host& host = *target.host;
  host.files().failing_syncs = 1;
  world.After(random.Between(1s, 20s), "disk syncs again", [&host] {
    host.files().failing_syncs = 0;
    StartAgain(host);
  });
  return true;
}

// Does not apply if the scenario has filled the disk itself.
bool FillDisk(World& world, io::Random& random, const Target& target) {
  Host& host = *target.host;
  if (host.files().full()) return false;
  host.files().SetFull(true);
  world.After(random.Between(1s, 1min), "disk has space again", [&host] {
    host.files().SetFull(false);
    StartAgain(host);
  });
  return true;
}

constexpr Kind kKinds[] = {
    {"doze", FaultClass::kMinor, false, Fault::kSuspend, Doze},
    {"clog", FaultClass::kMinor, true, Fault::kClog, Clog},
    {"reset", FaultClass::kMinor, true, Fault::kConnectionReset, Reset},
    {"disk-stall", FaultClass::kMinor, false, Fault::kDiskStall, StallDisk},
    {"slow-loop", FaultClass::kMinor, false, Fault::kSlowLoop, SlowDown},
    {"clock-jump", FaultClass::kMinor, false, Fault::kClockJump, JumpClock},
    {"kill", FaultClass::kMajor, false, Fault::kKill, Kill},
    {"power-loss", FaultClass::kMajor, false, Fault::kPowerLoss, LosePower},
    {"sleep", FaultClass::kMajor, false, Fault::kSuspend, Sleep},
    {"isolate", FaultClass::kMajor, false, Fault::kSegmentStalled, Isolate},
    {"sync-fails", FaultClass::kMajor, false, Fault::kSyncFailed, FailSync},
    {"disk-full", FaultClass::kMajor, false, Fault::kDiskFull, FillDisk},
};

const Kind* FindKind(absl::string_view name) {
  for (const Kind& kind : kKinds) {
    if (kind.name == name) return &kind;
  }
  return nullptr;
}

// Returns the hosts that are up, ordered by address.
std::vector<Host*> HostsUp(const World& world) {
  std::vector<Host*> hosts;
  if (world.network == nullptr) return hosts;
  for (const auto& [ip, host] : world.network->hosts()) {
    if (host->up()) hosts.push_back(host);
  }
  return hosts;
}

std::string NameOf(const Target& target) {
  if (target.other == nullptr) return target.host->name();
  return absl::StrCat(target.host->name(), ">", target.other->name());
}

Host* FindHost(const std::vector<Host*>& hosts, absl::string_view name) {
  for (Host* host : hosts) {
    if (host->name() == name) return host;
  }
  return nullptr;
}

std::optional<ExtraFault> injected_now;

// Injects the fault when the scenario reaches its step.
class Injector {
 public:
  // `safety_checks` is how many the scenario passes without the fault.
  Injector(World& world, const ExtraFault& fault, uint64_t safety_checks)
      : world_(world), fault_(fault), safety_checks_(safety_checks) {
    world.on_step = [this](uint64_t step) {
      if (step == fault_.step) Inject();
    };
    world.on_disappointment = [this] {
      if (!injected_ || injected_->fault_class != FaultClass::kMajor) return;
      if (world_.demand_recovery == nullptr) return;
      world_.demand_recovery();
      recovered_ = !world_.failure();
    };
  }

  const std::optional<ExtraFault>& injected() const { return injected_; }
  // The fault's counter before the injection; meaningless if none was injected.
  uint64_t signs_before() const { return signs_before_; }
  // False if the cluster was required to recover and did not.
  bool recovered() const { return recovered_; }

 private:
  void Inject() {
    const std::vector<Host*> hosts = HostsUp(world_);
    const Kind* kind =
        fault_.kind.empty() ? DrawKind(hosts) : FindKind(fault_.kind);
    if (kind == nullptr) return;
    const std::optional<Target> target =
        fault_.target.empty() ? DrawTarget(*kind, hosts) : FindTarget(hosts);
    if (!target) return;
    const ExtraFault fault = {fault_.step, kind->fault_class, kind->name,
                              NameOf(*target)};
    signs_before_ = world_.faults().of(kind->sign);
    // If the run crashes, this note is the only record of the fault.
    world_.Note(target->host->name(), "suffers extra fault", "",
                ToString(fault));
    // Set before the injection, which may crash the run at once.
    injected_ = injected_now = fault;
    if (!kind->inject(world_, *Stream("strength"), *target)) {
      injected_.reset();
      injected_now.reset();
    } else if (kind->fault_class == FaultClass::kMajor) {
      world_.DeferMissesUntil(safety_checks_);
    }
  }

  // Each draw has its own stream, so a replay that names the kind and the
  // target draws the same strength.
  std::unique_ptr<io::Random> Stream(absl::string_view what) {
    return world_.NewRandom(
        absl::StrCat("extra fault ", fault_.step, " ", what));
  }

  const Kind* DrawKind(const std::vector<Host*>& hosts) {
    std::vector<const Kind*> kinds;
    for (const Kind& kind : kKinds) {
      const size_t needed = kind.of_link ? 2 : 1;
      if (kind.fault_class == fault_.fault_class && hosts.size() >= needed) {
        kinds.push_back(&kind);
      }
    }
    return kinds.empty() ? nullptr : kinds[Stream("kind")->Below(kinds.size())];
  }

  std::optional<Target> DrawTarget(const Kind& kind, std::vector<Host*> hosts) {
    if (hosts.size() < (kind.of_link ? 2u : 1u)) return std::nullopt;
    auto random = Stream("target");
    const size_t first = random->Below(hosts.size());
    Target target{hosts[first]};
    if (!kind.of_link) return target;
    hosts.erase(hosts.begin() + static_cast<std::ptrdiff_t>(first));
    target.other = hosts[random->Below(hosts.size())];
    return target;
  }

  std::optional<Target> FindTarget(const std::vector<Host*>& hosts) const {
    const std::vector<std::string> names = absl::StrSplit(fault_.target, '>');
    Target target{FindHost(hosts, names.front())};
    if (names.size() == 2) target.other = FindHost(hosts, names.back());
    const bool found = target.host != nullptr &&
                       (names.size() == 1 || target.other != nullptr);
    return found ? std::optional<Target>(target) : std::nullopt;
  }

  World& world_;
  const ExtraFault fault_;
  const uint64_t safety_checks_;
  std::optional<ExtraFault> injected_;
  uint64_t signs_before_ = 0;
  bool recovered_ = true;
};

bool IsTolerated(const Outcome& outcome, const Injector& injector) {
  if (outcome.failure_kind == sim::FailureKind::kViolation) {
    return absl::StrContains(outcome.cause, sim::LogAgreement::kVoteForgotten);
  }
  return injector.injected()->fault_class == FaultClass::kMajor &&
         injector.recovered();
}

const char* ToleratedReason(const Outcome& outcome) {
  return outcome.failure_kind == sim::FailureKind::kViolation
             ? "extra fault: it silenced the last witness of a restored disk"
             : "extra fault: an expectation was missed and the cluster "
               "recovered";
}

// Runs the scenario without a fault and without log output.
uint64_t CountSafetyChecks(const Scenario& scenario, uint64_t seed) {
  const auto level = std::exchange(FLAGS_minloglevel, google::FATAL);
  const uint64_t checks = Run(scenario, seed).safety_checks;
  FLAGS_minloglevel = level;
  return checks;
}

const char* NameOf(FaultClass fault_class) {
  return fault_class == FaultClass::kMajor ? "major" : "minor";
}

std::optional<FaultClass> ParseFaultClass(absl::string_view name) {
  if (name == "minor") return FaultClass::kMinor;
  if (name == "major") return FaultClass::kMajor;
  return std::nullopt;
}

}  // namespace

absl::StatusOr<ExtraFault> ParseExtraFault(absl::string_view text) {
  const std::vector<std::string> parts = absl::StrSplit(text, ':');
  ExtraFault fault;
  const bool has_step = absl::SimpleAtoi(parts[0], &fault.step);
  const std::optional<FaultClass> drawn =
      parts.size() == 2 ? ParseFaultClass(parts[1]) : std::nullopt;
  if (has_step && drawn) {
    fault.fault_class = *drawn;
    return fault;
  }
  if (!has_step || parts.size() != 3) {
    return absl::InvalidArgumentError(
        absl::StrCat("expecting STEP:KIND:TARGET, such as 3:doze:master0, or "
                     "STEP:minor, or STEP:major, not '",
                     text, "'"));
  }
  const Kind* kind = FindKind(parts[1]);
  if (kind == nullptr) {
    std::string known;
    for (const Kind& one : kKinds) absl::StrAppend(&known, " ", one.name);
    return absl::InvalidArgumentError(absl::StrCat(
        "no extra fault is called '", parts[1], "'; the kinds are:", known));
  }
  if (kind->of_link != absl::StrContains(parts[2], ">")) {
    return absl::InvalidArgumentError(absl::StrCat(
        parts[1], " applies to ",
        kind->of_link ? "a link, such as master0>agent1" : "one host"));
  }
  fault.fault_class = kind->fault_class;
  fault.kind = parts[1];
  fault.target = parts[2];
  return fault;
}

std::string ToString(const ExtraFault& fault) {
  if (fault.kind.empty()) {
    return absl::StrCat(fault.step, ":", NameOf(fault.fault_class));
  }
  return absl::StrCat(fault.step, ":", fault.kind, ":", fault.target);
}

const std::optional<ExtraFault>& InjectedNow() { return injected_now; }

ExtraOutcome RunWithExtraFault(const Scenario& scenario, uint64_t seed,
                               const ExtraFault& fault,
                               sim::WorldObserver* observer) {
  const uint64_t safety_checks = fault.fault_class == FaultClass::kMajor
                                     ? CountSafetyChecks(scenario, seed)
                                     : 0;
  std::unique_ptr<Injector> injector;
  ExtraOutcome extra;
  extra.outcome = Run(
      scenario, seed,
      {.observer = observer,
       .prepare =
           [&](World& world) {
             injector = std::make_unique<Injector>(world, fault, safety_checks);
           },
       .replay_flags =
           [&] {
             return injector->injected()
                        ? absl::StrCat(" --extra_fault='",
                                       ToString(*injector->injected()), "'")
                        : std::string();
           }});
  extra.injected = injector->injected();
  injected_now.reset();
  if (!extra.injected) return extra;
  const Fault sign = FindKind(extra.injected->kind)->sign;
  extra.took_effect = extra.outcome.faults.of(sign) > injector->signs_before();
  if (extra.outcome.failure && IsTolerated(extra.outcome, *injector)) {
    ++extra.outcome.tolerated[ToleratedReason(extra.outcome)];
    extra.outcome.failure = std::nullopt;
  }
  SayHowToKeep(scenario, seed, ToString(*extra.injected), nullptr,
               &extra.outcome);
  return extra;
}

}  // namespace quorate::scenarios
