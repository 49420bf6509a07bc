#include "sim/swarms/fault_injector.h"

#include <glog/logging.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/cluster/workloads/squatter.h"
#include "sim/swarms/stream_names.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using std::chrono_literals::operator""h;

using Effect = FaultInjector::Report::Effect;

constexpr io::Duration kTendEvery = 100ms;
constexpr io::Duration kLongestSpell = 60s;
constexpr io::Duration kUntilSpared = 1000h;
// Short and long times alike, up to what another continent takes. Frameworks
// send a call when the one before was answered: they could not keep up with
// much more.
LinkOptions DrawLateness(io::Random& random) {
  return {.latency = random.Between(1ms, 2ms * (1 << random.Below(6))),
          .jitter = random.Between(1ms, 2ms * (1 << random.Below(6)))};
}

}  // namespace

io::Duration DrawFaultDuration(io::Random& random) {
  switch (random.Below(3)) {
    case 0:
      return random.Between(10ms, 300ms);
    case 1:
      return random.Between(300ms, 5s);
    default:
      return random.Between(5s, kLongestSpell);
  }
}

void Recur(World& world, uint64_t per_1000_s,
           std::shared_ptr<io::Random> random, std::shared_ptr<bool> alive,
           std::function<void(io::Random&)> event) {
  if (per_1000_s == 0) return;
  const io::Duration mean = io::Duration(1000s) / per_1000_s;
  const io::Duration wait = random->Between(io::Duration(0), 2 * mean);
  world.After(wait, "recurs",
              [&world, per_1000_s, random = std::move(random),
               alive = std::move(alive), event = std::move(event)]() mutable {
                if (!*alive) return;
                event(*random);
                Recur(world, per_1000_s, std::move(random), std::move(alive),
                      std::move(event));
              });
}

struct FaultInjector::Kind {
  const char* knob;
  std::function<void(io::Random&)> inject;
};

FaultInjector::FaultInjector(World& world, Network& network, const Plan& plan)
    : world_(world),
      network_(network),
      plan_(plan),
      supervisor_(world.NewRandom(kSupervisorStream)) {
  AddProcessKinds();
  AddRestartKinds();
  AddNetworkKinds();
  AddLinkKinds();
  AddDiskKinds();
  AddClockKinds();
  AddCommonKinds();
}

FaultInjector::~FaultInjector() { *alive_ = false; }

void FaultInjector::AddKind(const char* knob,
                            std::function<void(io::Random&)> inject) {
  kinds_.push_back(std::make_unique<Kind>(Kind{knob, std::move(inject)}));
}

void FaultInjector::Begin() {
  over_ = false;
  if (plan_.at("latency-ms") != 0) {
    world_.Took(Fault::kLatencySpike, "every link");
  }
  for (const auto& kind : kinds_) {
    Recur(world_, plan_.at(kind->knob),
          world_.NewRandom(absl::StrCat(kFaultStreamPrefix, kind->knob)),
          alive_, [this, &kind = *kind](io::Random& random) {
            if (!over_) kind.inject(random);
          });
  }
  Tend();
}

void FaultInjector::InjectAt(const char* knob, size_t victim, size_t peer,
                             io::Random& random) {
  const auto kind = std::ranges::find_if(kinds_, [knob](const auto& each) {
    return absl::string_view(each->knob) == knob;
  });
  CHECK(kind != kinds_.end()) << "no fault " << knob;
  if (over_) return;
  aim_ = {victim, peer};
  (*kind)->inject(random);
  aim_.reset();
}

void FaultInjector::AddProcessKinds() {
  AddKind("kill", [this](io::Random& random) {
    if (const std::optional<size_t> victim = Any(random))
      TakeDown(*victim, false);
  });
  AddKind("power-loss", [this](io::Random& random) {
    if (const std::optional<size_t> victim = Any(random))
      TakeDown(*victim, true);
  });
  AddKind("rack-power-loss", [this](io::Random& random) {
    const uint64_t rack = random.Below(3);
    int affected = 0;
    for (size_t i = 0; i < victims_.size(); ++i) {
      if (i % 3 != rack || Spared(i) || Down(i)) continue;
      ++affected;
      TakeDown(i, true);
    }
    if (affected > 1)
      world_.Took(Fault::kRackPowerLoss, absl::StrCat("rack", rack));
  });
  AddKind("disk-death", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    const uint64_t calls = 1 + random.Below(40);
    const bool power = random.Below(2) == 0;
    if (!victim || Down(*victim)) return;
    if (!victims_[*victim].process) return;
    victims_[*victim].process()->DieAtDiskCall(calls, power);
  });
  AddKind("pause", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    const io::Duration time = DrawFaultDuration(random);
    if (!victim || Down(*victim)) return;
    if (victims_[*victim].process) Pause(*victim, time);
  });
  AddKind("suspend", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    const io::Duration time = DrawFaultDuration(random);
    if (victim && !Down(*victim)) Suspend(*victim, time);
  });
  AddKind("slow-loop", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    const io::Duration late = random.Between(1ms, 200ms);
    const io::Duration time = DrawFaultDuration(random);
    if (!victim || Down(*victim) || !victims_[*victim].process) return;
    Process* const process = victims_[*victim].process();
    process->SetSlowLoop(late);
    For(time, {*victim}, [process] { process->SetSlowLoop({}); });
    Tell({Effect::kSlow, victims_[*victim].host, time});
  });
}

void FaultInjector::Pause(size_t victim, io::Duration time) {
  Process* const process = victims_[victim].process();
  process->Pause();
  For(time, {victim}, [process] { process->Resume(); });
  Tell({Effect::kStopped, victims_[victim].host, time});
}

void FaultInjector::Suspend(size_t victim, io::Duration time) {
  InjectOnMachine(victim, Effect::kStopped, time, &Host::Suspend, &Host::Wake);
}

void FaultInjector::InjectOnMachine(size_t victim, Effect effect,
                                    io::Duration time,
                                    const std::function<void(Host&)>& inject,
                                    const std::function<void(Host&)>& undo) {
  std::vector<Host*> hosts;
  for (size_t i = 0; i < victims_.size(); ++i) {
    if (ShareMachine(i, victim)) hosts.push_back(victims_[i].host);
  }
  for (Host* host : hosts) {
    inject(*host);
    Tell({effect, host, time});
  }
  if (!undo) return;
  For(time, {victim}, [hosts, undo] {
    for (Host* host : hosts) undo(*host);
  });
}

void FaultInjector::Tell(const Report& report) const {
  if (on_fault) on_fault(report);
}

void FaultInjector::AddRestartKinds() {
  AddKind("other-flags", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    if (!victim || !victims_[*victim].other_flags) return;
    victims_[*victim].other_flags(random);
    TakeDown(*victim, false);
  });
  AddKind("upgrade", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    if (victim && victims_[*victim].set_protocol) Upgrade(*victim, random);
  });
  AddKind("address-reuse", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    if (victim && victims_[*victim].address.port != 0) {
      Displace(*victim, random);
    }
  });
}

namespace {

// The next release speaks the protocol of this one, too; the one after it does
// not any more.
constexpr uint32_t kNow = wire::kProtocolVersion;
constexpr wire::Versions kThisRelease{kNow, kNow};
constexpr wire::Versions kNextRelease{kNow, kNow + 1};
constexpr wire::Versions kReleaseAfterNext{kNow + 1, kNow + 2};

}  // namespace

// To the next release or back; now and then, by mistake, two at once.
void FaultInjector::Upgrade(size_t victim, io::Random& random) {
  const bool hasty = random.Below(8) == 0 && !SparesAny() && !compatible_;
  const bool up = random.Below(2) == 0;
  too_new_.erase(victim);
  if (hasty) too_new_.insert(victim);
  victims_[victim].set_protocol(hasty ? kReleaseAfterNext
                                : up  ? kNextRelease
                                      : kThisRelease);
  TakeDown(victim, false);
}

// Another program has its address for a while; it cannot start meanwhile.
void FaultInjector::Displace(size_t victim, io::Random& random) {
  const io::Duration time = DrawFaultDuration(random);
  Host& host = *victims_[victim].host;
  if (!host.up() || IsSquatted(host)) return;
  TakeDown(victim, false);
  Process& squatter = StartSquatter(host, victims_[victim].address, random);
  For(time, {victim}, [&squatter] { squatter.Terminate(); });
  Tell({Effect::kSlow, &host, time});
}

void FaultInjector::AddNetworkKinds() {
  AddKind("partition", [this](io::Random& random) { Partition(random); });
  AddKind("flap", [this](io::Random& random) {
    const std::optional<size_t> a = Any(random);
    const size_t b = AnyPeer(random);
    const int times = 2 + static_cast<int>(random.Below(10));
    const io::Duration period = random.Between(50ms, 3s);
    if (a && !ShareMachine(*a, b)) Flap(*a, b, times, period);
  });
}

// Adds a fault of one or both directions between two hosts.
void FaultInjector::AddLinkKind(
    const char* knob, Effect effect,
    std::function<io::Duration(const std::string& from, const std::string& to,
                               io::Random& random)>
        inject,
    std::function<void(const std::string& from, const std::string& to)> undo) {
  AddKind(knob, [this, effect, inject = std::move(inject),
                 undo = std::move(undo)](io::Random& random) {
    const std::optional<size_t> a = Any(random);
    const size_t b = AnyPeer(random);
    const bool back = random.Below(2) == 0;
    if (!a || ShareMachine(*a, b) || Settled(*a, b)) return;
    const size_t from = back ? b : *a;
    const size_t to = back ? *a : b;
    const std::string source = victims_[from].host->ip();
    const std::string target = victims_[to].host->ip();
    const io::Duration time = inject(source, target, random);
    if (undo) For(time, {from, to}, [=] { undo(source, target); });
    Tell({effect, victims_[from].host, time, victims_[to].host});
  });
}

void FaultInjector::AddLinkKinds() {
  AddLinkKind("reset", Effect::kBadLink,
              [this](const auto& from, const auto& to, io::Random&) {
                network_.ResetConnections(from, to);
                return io::Duration();
              });
  AddLinkKind("half-open", Effect::kBadLink,
              [this](const auto& from, const auto& to, io::Random&) {
                network_.HalfOpenConnections(from, to);
                return network_.options().max_stall;  // Until a keep-alive.
              });
  AddLinkKind("first-bytes-lost", Effect::kNextLink,
              [this](const auto& from, const auto& to, io::Random&) {
                network_.LoseFirstBytes(from, to);
                return io::Duration();
              });
  AddLinkKind("clog", Effect::kBadLink,
              [this](const auto& from, const auto& to, io::Random& random) {
                const io::Duration time = random.Between(50ms, 10s);
                network_.Clog(from, to, time);
                return time;
              });
  const auto restore = [this](const auto& from, const auto& to) {
    network_.SetLink(from, to, {});
  };
  AddLinkKind(
      "slow-link", Effect::kBadLink,
      [this](const auto& from, const auto& to, io::Random& random) {
        const uint64_t rate = 1000 + random.Below(100000);
        network_.SetLink(from, to, {.bytes_per_second = rate});
        return DrawFaultDuration(random);
      },
      restore);
  AddLinkKind(
      "late-link", Effect::kBadLink,
      [this](const auto& from, const auto& to, io::Random& random) {
        network_.SetLink(from, to, DrawLateness(random));
        return DrawFaultDuration(random);
      },
      restore);
  AddLinkKind(
      "lossy-link", Effect::kBadLink,
      [this](const auto& from, const auto& to, io::Random& random) {
        const double loss = static_cast<double>(random.Below(300)) / 1000;
        network_.SetLink(from, to, {.loss = loss});
        return DrawFaultDuration(random);
      },
      restore);
}

void FaultInjector::AddDiskKinds() {
  AddKind("disk-stall", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    const io::Duration time = DrawFaultDuration(random);
    const io::Duration stall = random.Between(
        1ms, std::chrono::milliseconds(plan_.at("disk-stall-ms")));
    if (!victim) return;
    InjectOnMachine(
        *victim, Effect::kBadDisk, time,
        [&](Host& host) { host.SetDiskStall(stall, world_.elapsed() + time); },
        [](Host& host) { host.SetDiskStall({}); });
  });
  AddKind("disk-full", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    const io::Duration time = DrawFaultDuration(random);
    if (!victim) return;
    InjectOnMachine(
        *victim, Effect::kBadDisk, time,
        [](Host& host) { host.files().SetFull(true); },
        [](Host& host) { host.files().SetFull(false); });
  });
  AddDiskError("read-error", &FileSystem::failing_reads);
  AddDiskError("write-error", &FileSystem::failing_writes);
  AddDiskError("sync-error", &FileSystem::failing_syncs);
}

// One call fails, or each for a long time.
void FaultInjector::AddDiskError(const char* knob, int FileSystem::* failing) {
  AddKind(knob, [this, failing](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    const io::Duration time = DrawFaultDuration(random);
    if (!victim) return;
    const bool lasts = time >= 5s;
    InjectOnMachine(
        *victim, Effect::kBadDisk, time,
        [&](Host& host) {
          host.files().*failing = lasts ? FileSystem::kEver : 1;
          if (lasts) world_.Span(host.name(), "failing disk", true);
        },
        [this, failing](Host& host) {
          host.files().*failing = 0;
          world_.Span(host.name(), "failing disk", false);
        });
  });
}

void FaultInjector::AddClockKinds() {
  AddKind("clock-jump", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    const io::Duration jump = random.Between(-1h, 1h);
    if (!victim) return;
    InjectOnMachine(
        *victim, Effect::kBadClock, kUntilSpared,
        [jump](Host& host) { host.clock().JumpWall(jump); }, nullptr);
  });
  AddKind("clock-drift", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    const int ppm = static_cast<int>(random.Below(100000)) - 50000;
    const io::Duration time = DrawFaultDuration(random);
    if (!victim) return;
    InjectOnMachine(
        *victim, Effect::kBadClock, time,
        [ppm](Host& host) { host.clock().SetDrift(ppm); },
        [](Host& host) { host.clock().SetDrift(0); });
  });
  AddKind("clock-freeze", [this](io::Random& random) {
    const std::optional<size_t> victim = Any(random);
    const io::Duration time = DrawFaultDuration(random);
    if (!victim) return;
    InjectOnMachine(
        *victim, Effect::kBadClock, time,
        [](Host& host) { host.clock().FreezeWall(true); },
        [](Host& host) { host.clock().FreezeWall(false); });
  });
}

// On every host for the same time. It counts as `common` when a second one has
// felt it.
void FaultInjector::InjectAll(Effect effect, io::Duration time, Fault each,
                              Fault common,
                              const std::function<void(Host&)>& inject,
                              const std::function<void(Host&)>& undo) {
  auto felt = std::make_shared<int>(0);
  for (size_t i = 0; i < victims_.size(); ++i) {
    if (Spared(i)) continue;
    Host& host = *victims_[i].host;
    const uint64_t before = world_.faults_of(host.name()).of(each);
    inject(host);
    Tell({effect, &host, time});
    For(time, {i}, [=, this, &host] {
      undo(host);
      const bool more = world_.faults_of(host.name()).of(each) > before;
      if (more && ++*felt == 2) world_.Took(common, host.name());
    });
  }
}

void FaultInjector::AddCommonKinds() {
  AddKind("all-disks-full", [this](io::Random& random) {
    InjectAll(
        Effect::kBadDisk, DrawFaultDuration(random), Fault::kDiskFull,
        Fault::kAllDisksFull, [](Host& host) { host.files().SetFull(true); },
        [](Host& host) { host.files().SetFull(false); });
  });
  AddKind("all-clocks-wrong", [this](io::Random& random) {
    const io::Duration time = DrawFaultDuration(random);
    const io::Duration offset = random.Between(-24h, 24h);
    InjectAll(
        Effect::kBadClock, time, Fault::kClockOffset, Fault::kAllClocksWrong,
        [offset](Host& host) { host.clock().SetWallOffset(offset); },
        [](Host& host) { host.clock().SetWallOffset({}); });
  });
}

// -----------------------------------------------------------------------------

std::optional<size_t> FaultInjector::Any(io::Random& random) {
  const size_t drawn = aim_ ? aim_->first : random.Below(victims_.size());
  if (Spared(drawn)) return std::nullopt;
  return drawn;
}

size_t FaultInjector::AnyPeer(io::Random& random) {
  return aim_ ? aim_->second : random.Below(victims_.size());
}

bool FaultInjector::ShareMachine(size_t a, size_t b) const {
  return victims_[a].host->ip() == victims_[b].host->ip();
}

std::vector<size_t> FaultInjector::Machines() const {
  std::set<std::string> addresses;
  std::vector<size_t> firsts;
  for (size_t i = 0; i < victims_.size(); ++i) {
    if (addresses.insert(victims_[i].host->ip()).second) firsts.push_back(i);
  }
  return firsts;
}

bool FaultInjector::Down(size_t victim) const {
  const Victim& v = victims_[victim];
  if (!v.process) return !v.host->up() && !v.host->asleep();
  const Process* process = v.process();
  return process == nullptr || !process->alive();
}

void FaultInjector::TakeDown(size_t victim, bool power) {
  if (Down(victim)) return;
  const Victim& v = victims_[victim];
  if (power || !v.process) {
    v.host->LosePower();
  } else {
    v.process()->Kill();
  }
}

// Keeps restarting every victim that is down, for any reason, as a supervisor
// would.
void FaultInjector::Tend() {
  for (size_t i = 0; i < victims_.size(); ++i) {
    if (!Down(i) || dead_.count(i) != 0) continue;
    if (!starting_.insert(i).second) continue;
    const bool at_once = Spared(i) || supervisor_->Below(4) == 0;
    const io::Duration wait =
        at_once ? kTendEvery : DrawFaultDuration(*supervisor_);
    world_.After(wait, "supervisor", [this, i, alive = alive_] {
      if (!*alive) return;
      starting_.erase(i);
      if (Down(i) && dead_.count(i) == 0) victims_[i].start();
    });
  }
  world_.After(kTendEvery, "supervisor looks", [this, alive = alive_] {
    if (*alive) Tend();
  });
}

void FaultInjector::For(io::Duration time, std::vector<size_t> victims,
                        std::function<void()> undo) {
  const uint64_t fault_id = next_fault_id_++;
  active_faults_[fault_id] = {std::move(victims), std::move(undo)};
  world_.After(time, "fault ends", [this, fault_id, alive = alive_] {
    if (*alive) Undo(fault_id);
  });
}

void FaultInjector::Undo(uint64_t fault_id) {
  auto found = active_faults_.find(fault_id);
  if (found == active_faults_.end()) return;
  const std::function<void()> undo = std::move(found->second.undo);
  active_faults_.erase(found);
  undo();
}

void FaultInjector::UndoAll(
    const std::function<bool(const ActiveFault&)>& which) {
  std::vector<uint64_t> over;
  for (const auto& [id, fault_id] : active_faults_) {
    if (which(fault_id)) over.push_back(id);
  }
  for (const uint64_t fault_id : over) Undo(fault_id);
}

bool FaultInjector::Settled(size_t from, size_t to) const {
  return (Spared(from) && Spared(to)) || permanently_failed_.count(from) != 0 ||
         permanently_failed_.count(to) != 0;
}

void FaultInjector::Cut(const Links& links, io::Duration time) {
  for (const auto& [from, to] : links) {
    if (ShareMachine(from, to) || Settled(from, to)) continue;
    const std::string source = victims_[from].host->ip();
    const std::string target = victims_[to].host->ip();
    network_.Cut(source, target);
    For(time, {from, to},
        [this, source, target] { network_.ClearFaults(source, target); });
    Tell({Effect::kCut, victims_[from].host, time, victims_[to].host});
  }
}

// One alone, two halves, a line of which each sees its neighbours, or any few
// links; in both directions or in one.
void FaultInjector::Partition(io::Random& random) {
  const std::vector<size_t> machines = Machines();
  const size_t n = machines.size();
  const uint64_t shape = aim_ ? 0 : random.Below(4);
  const bool one_way = random.Below(3) == 0;
  size_t alone = random.Below(n);
  while (aim_ && !ShareMachine(machines[alone], aim_->first))
    alone = (alone + 1) % n;
  const io::Duration time = DrawFaultDuration(random);
  std::vector<uint64_t> side(n);
  for (uint64_t& drawn : side) drawn = random.Below(4);
  const auto apart = [&](size_t a, size_t b) {
    switch (shape) {
      case 0:
        return a == alone || b == alone;
      case 1:
        return side[a] % 2 != side[b] % 2;
      case 2:
        return a + 1 != b && b + 1 != a;
      default:
        return side[a] == 0 && side[b] != 0;
    }
  };
  // Whether that is the direction from the one side to the other.
  const auto forth = [&](size_t a, size_t b) {
    return shape == 0 ? a == alone : shape == 1 ? side[a] % 2 == 0 : a < b;
  };
  const bool back = one_way && random.Below(2) == 0;
  Links links;
  for (size_t a = 0; a < n; ++a) {
    for (size_t b = 0; b < n; ++b) {
      if (a == b || !apart(a, b)) continue;
      if (!one_way || forth(a, b) != back)
        links.push_back({machines[a], machines[b]});
    }
  }
  Cut(links, time);
}

void FaultInjector::Flap(size_t a, size_t b, int times, io::Duration period) {
  if (times == 0 || over_) return;
  Cut({{a, b}, {b, a}}, period / 2);
  world_.After(period, "flaps", [this, a, b, times, period, alive = alive_] {
    if (*alive) Flap(a, b, times - 1, period);
  });
}

void FaultInjector::BeginAbsence(io::Duration time) {
  absence_ = time;
  if (time == io::Duration::zero()) return;
  // The end of an earlier spell would bring them back.
  over_ = true;
  UndoAll([](const ActiveFault&) { return true; });
  auto random = world_.NewRandom(kAbsenceStream);
  const size_t one = random->Below(victims_.size());
  for (size_t i = 0; i < victims_.size(); ++i) {
    if (random->Below(4) == 0 || i == one) KeepAway(i, time, *random);
  }
}

void FaultInjector::AwaitAbsence() {
  if (absentees_.empty()) return;
  const io::Duration busy = std::min(absence_, kLongestSpell);
  world_.RunFor(busy);
  lull_ = true;
  world_.RunFor(absence_ - busy);
  lull_ = over_ = false;
}

void FaultInjector::KeepAway(size_t victim, io::Duration time,
                             io::Random& random) {
  Host& host = *victims_[victim].host;
  world_.Note(host.name(),
              "is absent for seconds:", static_cast<uint64_t>(time / 1s));
  absentees_.insert(victim);
  dead_.insert(victim);
  For(time, {victim}, [this, victim] { dead_.erase(victim); });
  const uint64_t way = random.Below(5);
  if (Down(victim)) return;
  if (way == 0 && victims_[victim].process) {
    Pause(victim, time);
  } else if (way == 1) {
    Suspend(victim, time);
  } else if (way == 2) {
    for (const size_t i : Machines()) Cut({{victim, i}, {i, victim}}, time);
  } else {
    TakeDown(victim, way == 3);
  }
}

void FaultInjector::Spare(const std::vector<size_t>& victims) {
  spared_.insert(victims.begin(), victims.end());
  UndoAll([this](const ActiveFault& fault_id) {
    return std::all_of(fault_id.victims.begin(), fault_id.victims.end(),
                       [this](size_t i) { return Spared(i); });
  });
  // This also clears the links of other victims, which will get new faults.
  network_.ClearLinks();
  // But for this: a leader that some of the core do not understand would stay.
  for (const size_t i : std::exchange(too_new_, {})) {
    victims_[i].set_protocol(kNextRelease);
    if (!Down(i)) victims_[i].process()->Terminate();
  }
  for (const size_t i : victims) {
    starting_.erase(i);
    victims_[i].host->clock().Correct();
    if (victims_[i].process && !Down(i)) {
      victims_[i].process()->DieAtDiskCall(0, false);
    }
    victims_[i].start();
  }
}

void FaultInjector::AwaitDisks() {
  io::Duration done = world_.elapsed();
  for (const size_t i : spared_) {
    done = std::max(done, victims_[i].host->LastSlowCall().value_or(done));
  }
  world_.RunFor(done - world_.elapsed());
}

void FaultInjector::FailPermanently(size_t victim, io::Random& random) {
  Host& host = *victims_[victim].host;
  const auto each_link = [&](const auto& inject) {
    for (size_t i = 0; i < victims_.size(); ++i) {
      if (permanently_failed_.count(i) == 0)
        inject(host.ip(), victims_[i].host->ip());
    }
  };
  spared_.insert(victim);
  permanently_failed_.insert(victim);
  UndoAll([victim](const ActiveFault& fault_id) {
    return std::count(fault_id.victims.begin(), fault_id.victims.end(),
                      victim) > 0;
  });
  const auto note = [&](const char* what) {
    world_.Note(host.name(), what, uint64_t{0});
  };
  const uint64_t drawn = random.Below(6);
  // The model of a ZooKeeper server has no disk.
  switch (drawn == 1 && !victims_[victim].process ? 0 : drawn) {
    case 0:
      note("is dead permanently");
      dead_.insert(victim);
      return host.LosePower();
    case 1:
      note("has a slow disk permanently");
      // Slower, it could not keep up with the tasks that it is given.
      host.SetDiskStall(random.Between(10ms, 300ms));
      return;
    case 2:
      note("is far away permanently");
      return each_link([&](const std::string& here, const std::string& there) {
        network_.SetLink(here, there, DrawLateness(random));
        network_.SetLink(there, here, DrawLateness(random));
      });
    case 3:
      note("is deaf permanently");
      return each_link([&](const std::string& here, const std::string& there) {
        network_.Cut(there, here);
      });
    case 4:
      note("is mute permanently");
      return each_link([&](const std::string& here, const std::string& there) {
        network_.Cut(here, there);
      });
    default:
      note("comes and goes permanently");
      return each_link([&](const std::string& here, const std::string& there) {
        network_.Flap(here, there);
        network_.Flap(there, here);
      });
  }
}

void FaultInjector::End() {
  over_ = true;
  std::vector<size_t> all(victims_.size());
  std::iota(all.begin(), all.end(), size_t{0});
  Spare(all);
}

void FaultInjector::Resume() {
  over_ = false;
  spared_ = permanently_failed_;
  absentees_.clear();
}

}  // namespace quorate::sim
