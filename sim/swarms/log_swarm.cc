#include "sim/swarms/log_swarm.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/cluster/log/log_laws.h"
#include "sim/cluster/log/log_recovery.h"
#include "sim/log_cluster.h"
#include "sim/swarms/fault_injector.h"
#include "sim/swarms/member_faults.h"
#include "sim/swarms/stream_names.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

using Kind = Plan::Kind;

// Faults of disks that forget what they have acknowledged.
constexpr const char* kDataLossKnobs[] = {"wipe", "rollback", "clone",
                                          "damage"};
constexpr const char* kMediaFaultKnobs[] = {
    "lost-write-permille", "misdirected-permille", "stale-sector"};

constexpr char kElectionsUnchecked[] =
    "elections after healing were not checked: rivals, data loss or membership "
    "changes";

// Founders come in odd numbers: 2 * quorum - 1.
uint64_t DrawQuorum(io::Random& random) {
  constexpr uint64_t kQuorums[] = {1, 2, 2, 2, 2, 2, 3, 3, 3, 4};
  return kQuorums[random.Below(std::size(kQuorums))];
}

int FoundersOf(const Plan& plan) {
  return 2 * static_cast<int>(plan.at("quorum")) - 1;
}

void DrawOptions(io::Random& random, Plan& plan) {
  const bool hostile = random.Below(2) == 0;
  const auto option = [&](const char* name, uint64_t tame, uint64_t low,
                          uint64_t high) {
    const uint64_t drawn = low + random.Below(high - low);
    plan.Add({name, Kind::kOption, hostile ? drawn : tame, tame, 86400000});
  };
  option("heartbeat-ms", 200, 20, 400);
  option("check-quorum-ms", 2000, 800, 5000);
  option("election-ms", 600, 450, 2000);
  option("election-more-ms", 300, 1, 2000);
  option("retry-ms", 200, 10, 1000);
  option("segment-kib", 256, 64, 512);
  option("scrub-ms", 86400000, 1000, 60000);
}

void DrawWork(io::Random& random, Plan& plan) {
  const auto work = [&](const char* name, uint64_t often, uint64_t most) {
    const uint64_t drawn = random.Below(most);
    const bool on = random.Below(often) == 0;
    plan.Add({name, Kind::kWork, on ? drawn : 0, 0, 100 * most});
  };
  work("append", 1, 50000);
  work("read", 2, 5000);
  work("truncate", 3, 2000);
  work("change-members", 3, 500);
  work("rivals", 3, 2000);
  work("wrong-quorum", 6, 100);
  plan.Add({"append-bytes", Kind::kOption,
            random.Below(4) == 0 ? random.Below(30 << 10) : 0, 0, 1 << 20});
}

// Production's segments take much memory, so only a few small clusters get
// them.
void DrawProductionOptions(io::Random& random, Plan& plan) {
  for (const char* name : {"appends-on-full-disk", "marks"})
    plan.Add({name, Kind::kOption, random.Below(4) == 0 ? 0U : 1U, 0, 1});
  const uint64_t drawn = random.Below(32);
  const uint64_t hosts = FoundersOf(plan) + plan.at("spares");
  const uint64_t mib = hosts > 3 || drawn > 3 ? 0 : drawn == 0 ? 32 : 8;
  plan.Add({"segment-mib", Kind::kOption, mib, 0, 32});
}

log::LogOptions LogOptionsOf(const Plan& plan) {
  const auto ms = [&](const char* name) {
    return std::chrono::milliseconds(plan.at(name));
  };
  log::LogOptions options = LogClusterOptions::SmallLog();
  options.heartbeat_interval = ms("heartbeat-ms");
  options.check_quorum_timeout = ms("check-quorum-ms");
  options.min_election_timeout = ms("election-ms");
  options.max_election_timeout = ms("election-ms") + ms("election-more-ms");
  options.retry_interval = ms("retry-ms");
  options.scrub_interval = ms("scrub-ms");
  options.segment_bytes =
      std::max(plan.at("segment-kib") << 10, plan.at("segment-mib") << 20);
  options.appends_on_full_disk = plan.at("appends-on-full-disk") != 0;
  if (plan.at("marks") != 0) options.rivalry = log::LogOptions::Rivalry::kByUse;
  return options;
}

// A bound for the options that an operator may change between two starts.
constexpr io::Duration kLongestOtherElection = 1500ms;
void DrawLogFlags(io::Random& random, log::LogOptions& options) {
  options.heartbeat_interval = random.Between(20ms, 300ms);
  options.check_quorum_timeout = random.Between(800ms, 5s);
  options.min_election_timeout = random.Between(450ms, 1s);
  options.max_election_timeout =
      options.min_election_timeout + random.Between(1ms, 500ms);
  options.retry_interval = random.Between(10ms, 1s);
  options.scrub_interval = random.Between(1s, 60s);
  options.segment_bytes = (64 + random.Below(448)) << 10;
  options.reserve_bytes = (8 + random.Below(24)) << 10;
}

LogClusterOptions LogClusterOptionsOf(const Plan& plan) {
  LogClusterOptions options;
  options.replicas = FoundersOf(plan);
  options.builtin_election = plan.at("rivals") == 0;
  options.log = LogOptionsOf(plan);
  return options;
}

// -----------------------------------------------------------------------------

class LogSwarm {
 public:
  LogSwarm(World& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        founders_(FoundersOf(plan)),
        log_(world, LogClusterOptionsOf(plan)),
        injector_(world, log_.network(), plan),
        members_(injector_, {.founders = founders_,
                             .disks = &log_.disks(),
                             .stop = [this](int i) { Stop(i); },
                             .may_restore = nullptr,
                             .declare =
                                 [this](int i, int quorum) {
                                   log_.SetQuorum(i, quorum);
                                   if (log_.up(i)) log_.Kill(i);
                                 }}) {}
  ~LogSwarm() { *working_ = false; }

  void Run() {
    WarmUp();
    injector_.Begin();
    world_.RunFor(std::chrono::milliseconds(plan_.at("fault-phase-ms")));
    in_fault_phase_ = false;
    members_.BeginAbsence(plan_, DisksLie());
    injector_.AwaitAbsence();
    log_.network().SetOptions({});
    if (plan_.at("heal-core") == 0 ||
        (!MembersChange() && members_.DroppedFounder(DisksLie()))) {
      HealAll();
      return AskOracle();
    }
    settled_ = true;
    const std::vector<int> core = HealCore();
    if (!world_.failure()) SufferOn(core);
  }

 private:
  bool Rivals() const { return plan_.at("rivals") != 0; }
  bool DisksLie() const {
    uint64_t all = 0;
    for (const char* knob_name : kDataLossKnobs) all += plan_.at(knob_name);
    for (const char* knob_name : kMediaFaultKnobs) all += plan_.at(knob_name);
    return all != 0;
  }
  // Members that are removed leave a smaller majority, in which disks that lie
  // could be too many: it is one or the other.
  bool MembersChange() const {
    return (plan_.at("change-members") != 0 || members_.may_be_replaced()) &&
           !DisksLie();
  }
  bool MayLie(int i) const { return members_.MayForget(i); }

  void WarmUp();
  void AddVictim(int i);
  void AddDamage();
  void AddSecondProcess();
  void Stop(int i);
  void AddWork();
  void Recurring(const char* knob, std::function<void(io::Random&)> event);
  void Duel(io::Random& random);
  void ReadAtDeposedLeader(io::Random& random);
  void Stall(int from, int to, io::Duration time);
  void ReplaceWiped(int leader);
  void HealAll();
  void HealChangingMajority(io::Random& random);
  void AskOracle();
  void InjectDataLoss();
  // Returns the replicas that were healed and must serve.
  std::vector<int> HealCore();
  void SufferOn(const std::vector<int>& core);
  io::Duration Elections() const;
  void AwaitOpenDisks(const std::vector<int>& core);
  void AwaitService(const std::vector<int>& core);
  void KeepLeader();
  void AwaitAppend(const std::vector<int>& core, io::Duration at_most);
  io::Duration TimeUntilClear(const std::vector<int>& core);
  void AwaitEverything(const std::vector<int>& core);
  void Await(const std::function<bool()>& condition, io::Duration at_most,
             const char* what);
  void ReadBack(const std::vector<int>& core);
  bool CoreLeads(const std::vector<int>& core);

  World& world_;
  const Plan& plan_;
  const int founders_;
  bool settled_ = false;  // No rivals any more, and no other members.
  bool in_fault_phase_ = true;
  LogCluster log_;
  std::shared_ptr<bool> working_ = std::make_shared<bool>(true);
  std::vector<Process*> second_processes_;
  FaultInjector injector_;
  MemberFaults members_;
};

void LogSwarm::WarmUp() {
  Await([this] { return log_.Converged(); }, 30s, "the log forms");
  for (uint64_t i = 0; i < plan_.at("spares"); ++i) {
    // A fresh master with --quorum=1 would form a log of its own.
    log_.Add(std::max(2, members_.right_quorum()));
  }
  for (int i = 0; i < log_.size(); ++i) AddVictim(i);
  world_.RunFor(1s);
  members_.AddDiskKinds({"wipe", "rollback", "clone", "damage"});
  AddDamage();
  AddSecondProcess();
  AddWork();
  log_.network().SetOptions(FaultInjector::NetworkOf(plan_));
}

void LogSwarm::AddVictim(int i) {
  injector_.Add({
      .host = &log_.host(i),
      .process = [this, i] { return &log_.process(i); },
      .start =
          [this, i] {
            if (!log_.up(i) && !log_.retired(i)) log_.Start(i);
          },
      .other_flags =
          [this, i](io::Random& random) {
            log_.ChangeOptions(i, [&](log::LogOptions& options) {
              DrawLogFlags(random, options);
              // A program has one size of segment. With a far smaller one, a
              // replica could not store its leader's batches.
              const uint64_t usual = LogOptionsOf(plan_).segment_bytes;
              options.segment_bytes =
                  std::clamp(options.segment_bytes, usual / 2, usual * 3 / 2);
            });
          },
      .set_protocol =
          [this, i](const wire::Versions& versions) {
            log_.SetProtocol(i, versions);
          },
      .address = log_.address(i),
  });
}

// A sector at rest, of a disk that may lie, and writes that it acknowledged.
void LogSwarm::AddDamage() {
  const auto chance = [this](const char* knob) {
    return static_cast<double>(plan_.at(knob)) / 1000;
  };
  for (int i = 0; i < founders_; ++i) {
    if (!MayLie(i)) continue;
    FileSystem& files = log_.host(i).files();
    files.remembers = plan_.at("stale-sector") != 0;
    DiskFaults faults;
    faults.write_lost = chance("lost-write-permille");
    faults.write_misdirected = chance("misdirected-permille");
    if (faults.media()) files.SetFaults(faults);
  }
  injector_.AddKind("stale-sector", [this](io::Random& random) {
    const int i = static_cast<int>(random.Below(founders_));
    if (MayLie(i)) log_.host(i).files().Damage(Fault::kSectorStale);
  });
}

void LogSwarm::AddSecondProcess() {
  injector_.AddKind("second-process", [this](io::Random& random) {
    const int i = static_cast<int>(random.Below(log_.size()));
    const bool spared = injector_.Spared(static_cast<size_t>(i));
    if (spared || !log_.up(i) || !log_.host(i).up()) return;
    second_processes_.push_back(&log_.StartSecond(i));
  });
}

// Afterwards no process on the host has the disk open.
void LogSwarm::Stop(int i) {
  for (Process* second : second_processes_) {
    if (&second->host() == &log_.host(i)) second->Kill();
  }
  log_.Kill(i);
}

void LogSwarm::Recurring(const char* knob,
                         std::function<void(io::Random&)> event) {
  Recur(world_, plan_.at(knob), world_.NewRandom(absl::StrCat("work ", knob)),
        working_, [this, event = std::move(event)](io::Random& random) {
          if (!injector_.lull()) event(random);
        });
}

void LogSwarm::AddWork() {
  Recurring("append", [this](io::Random& random) {
    const uint64_t drawn = random.Below(plan_.at("append-bytes") + 1);
    // For minutes, large ones would take a gigabyte of every disk's memory.
    const uint64_t bytes = settled_ ? 0 : drawn;
    for (const int leader : log_.Leaders()) log_.Append(leader, bytes);
  });
  Recurring("read", [this](io::Random&) {
    for (const int leader : log_.Leaders()) log_.Read(leader);
  });
  Recurring("truncate", [this](io::Random& random) {
    const uint64_t kept = random.Below(10);
    for (const int leader : log_.Leaders()) {
      const uint64_t end = log_.progress(leader).learned_upto;
      log_.Truncate(leader, end - std::min(end, kept));
    }
  });
  Recurring("rivals", [this](io::Random& random) {
    if (settled_) return;
    log_.Elect(static_cast<int>(random.Below(log_.size())));
  });
  Recurring("duels", [this](io::Random& random) { Duel(random); });
  Recurring("stale-reads",
            [this](io::Random& random) { ReadAtDeposedLeader(random); });
  Recurring("change-members", [this](io::Random& random) {
    if (settled_) return;
    for (const int leader : log_.Leaders()) {
      if (MembersChange()) {
        log_.ChangeAnyMembers(leader, random);
      } else {
        ReplaceWiped(leader);
      }
    }
  });
  Recurring("wrong-quorum", [this](io::Random& random) {
    const int i = static_cast<int>(random.Below(log_.size()));
    members_.MistakeQuorum(i, 2 + static_cast<int>(random.Below(3)));
  });
}

// One candidate receives nothing for a while and keeps starting new ballots,
// while others campaign and append over links that stall. Several ballots then
// leave different values at one position, and the candidate receives the
// replies to its earlier ballots during a later one.
void LogSwarm::Duel(io::Random& random) {
  constexpr int kMoves = 12;
  if (!Rivals() || !in_fault_phase_) return;
  const auto any = [&] { return static_cast<int>(random.Below(founders_)); };
  const int deaf = any();
  for (int i = 0; i < founders_; ++i) {
    Stall(i, deaf, random.Between(150ms, 400ms));
  }
  io::Duration at{};
  for (int move = 0; move < kMoves; ++move) {
    const int candidate = move == 0 || random.Below(2) == 0 ? deaf : any();
    const int cut_off = any();
    const io::Duration stall = random.Between(1ms, 100ms);
    world_.After(at, "duel", [=, this, working = working_] {
      if (!*working || !in_fault_phase_) return;
      for (const int leader : log_.Leaders()) log_.Append(leader);
      Stall(candidate, cut_off, stall);
      if (candidate == deaf) log_.TransferLeadership(deaf);
      log_.Elect(candidate);
    });
    at += random.Between(5ms, 40ms);
  }
}

// A rival is elected and appends while any of the links stall. The deposed
// leader is read right after each acknowledgement, and not in between, because
// the replies to its reads would bring it the news.
void LogSwarm::ReadAtDeposedLeader(io::Random& random) {
  constexpr int kLooks = 60;
  if (!Rivals() || !in_fault_phase_ || log_.Leaders().empty()) return;
  const int old = log_.Leaders().front();
  const int rival = static_cast<int>(random.Below(log_.size()));
  if (rival == old) return;
  const auto later = [this](io::Duration delay, std::function<void()> event) {
    world_.After(delay, "stale read", [=, this, working = working_] {
      if (*working && in_fault_phase_) event();
    });
  };
  const bool is_deaf = random.Below(3) == 0;
  for (int from = 0; from < log_.size(); ++from) {
    for (int to = 0; to < log_.size(); ++to) {
      const bool is_aimed = to == old && (is_deaf || from == rival);
      if ((random.Below(5) == 0) == is_aimed) continue;
      const io::Duration stall = random.Between(10ms, 100ms);
      const io::Duration begin = random.Between(0ms, 5ms);
      later(is_aimed ? io::Duration() : begin,
            [=, this] { Stall(from, to, stall); });
    }
  }
  // The replies to this read may arrive during a later one.
  later({}, [=, this] { log_.Read(old); });
  later(random.Between(0ms, 2ms), [=, this] { log_.Elect(rival); });
  const auto seen = std::make_shared<uint64_t>(log_.acknowledged());
  for (int n = 1; n <= kLooks; ++n) {
    later(n * std::chrono::microseconds(250), [=, this] {
      if (std::exchange(*seen, log_.acknowledged()) < log_.acknowledged())
        log_.Read(old);
      log_.Append(rival);
    });
  }
}

void LogSwarm::Stall(int from, int to, io::Duration time) {
  if (from == to) return;
  log_.network().Clog(log_.host(from).ip(), log_.host(to).ip(), time);
}

// Replaces members whose disks were wiped, as an operator should.
void LogSwarm::ReplaceWiped(int leader) {
  const std::vector<std::string> members = log_.status(leader).members;
  for (const auto& [i, old_id] : members_.lost()) {
    log_.status(i);
    if (std::count(members.begin(), members.end(), old_id) == 0) continue;
    const bool back = log_.up(i) && !log_.id(i).empty() && log_.id(i) != old_id;
    if (back) return log_.ReplaceId(leader, old_id, i);
  }
}

// -----------------------------------------------------------------------------

void LogSwarm::Await(const std::function<bool()>& condition,
                     io::Duration at_most, const char* what) {
  if (world_.RunUntil(condition, at_most)) return;
  world_.FailStuck(absl::StrCat("not within ", at_most / 1s, " s: ", what));
}

void LogSwarm::HealAll() {
  injector_.End();
  for (int i = 0; i < founders_; ++i) log_.host(i).files().SetFaults({});
  std::vector<int> sound;
  for (int i = 0; i < log_.size(); ++i) {
    const bool cloned_to = i >= founders_ && plan_.at("clone") != 0;
    if (!DisksLie() || (!MayLie(i) && !cloned_to)) sound.push_back(i);
  }
  AwaitService(sound);
  if (!DisksLie()) CheckDecisionsHaveLasted(world_, log_);
  KeepLeader();
}

// Checks that no needless election takes place.
void LogSwarm::KeepLeader() {
  // Each of these is a need.
  if (Rivals() || DisksLie() || MembersChange() || world_.failure()) {
    return world_.Tolerate(kElectionsUnchecked);
  }
  const auto latest = [this] {
    uint64_t epoch = 0;
    for (const int leader : log_.Leaders()) {
      epoch = std::max(epoch, log_.status(leader).epoch);
    }
    return epoch;
  };
  // A rival may have won its pre-vote before this leader was known.
  Await(
      [this] {
        for (int i = 0; i < log_.size(); ++i) {
          if (log_.progress(i).state == log::LogStatus::State::kElecting)
            return false;
        }
        return log_.Leaders().size() == 1;
      },
      7s + Elections(), "all elections end");
  const uint64_t epoch = latest();
  world_.RunFor(20s);
  if (epoch == 0 || latest() != epoch) {
    world_.Fail(absl::StrCat("epoch ", epoch, " ended without need"));
  }
  CheckEachFollowerIsSpare(world_, log_, [this](int i, bool is_absent) {
    is_absent ? log_.Retire(i) : log_.Start(i);
  });
  CheckEachMemberCanLead(world_, log_, 2s + Elections());
  CheckRepeatedFailover(world_, log_, 7s + Elections());
}

// The others are cut off before anything heals, so that they cannot help with a
// change that is under way.
void LogSwarm::HealChangingMajority(io::Random& random) {
  const std::vector<int> majority = DrawMajority(log_, random);
  injector_.End();
  for (int i = 0; i < log_.size(); ++i) {
    if (std::ranges::count(majority, i) != 0) continue;
    for (int other = 0; other < log_.size(); ++other) log_.Cut(i, other);
  }
  if (!majority.empty()) {
    AwaitOpenDisks(majority);
    AwaitProgress(world_, log_, majority, Elections());
  }
  log_.network().ClearAllFaults();
}

// The data-loss phase destroys any number of the disks that the fault phase has
// left. The log must continue if it can, and otherwise halt and report why.
void LogSwarm::AskOracle() {
  if (plan_.at("data-loss") == 0 || world_.failure()) return;
  *working_ = false;
  world_.RunFor(plan_.at("change-members") != 0 ? kLongestChange : 10s);
  log_.NoteMembersSettled();
  InjectDataLoss();
  AwaitRecovery(world_, log_);
}

// None is wiped: enough empty disks would form a new log.
void LogSwarm::InjectDataLoss() {
  auto random = world_.NewRandom(kDataLossStream);
  std::vector<int> members;
  for (int i = 0; i < log_.size(); ++i) {
    if (log_.disks().Votes(i)) members.push_back(i);
  }
  for (uint64_t n = 0; n < plan_.at("data-loss") && !members.empty(); ++n) {
    const int i = members[random->Below(members.size())];
    std::erase(members, i);
    log_.LosePower(i);
    switch (random->Below(3)) {
      case 0:
        log_.Retire(i);
        break;
      case 1:
        log_.LoseContents(i, /*zeros=*/random->Below(2) == 0);
        break;
      default:
        log_.DamageSectors(i, /*of=*/1 + random->Below(100), *random);
    }
  }
}

// A majority of the founders, of disks that never lied; or of those that are
// members by then.
std::vector<int> LogSwarm::HealCore() {
  auto random = world_.NewRandom("core");
  std::vector<int> core;
  if (MembersChange()) {
    HealChangingMajority(*world_.NewRandom("majority"));
    HealAll();
    world_.RunFor(kLongestChange);
    core = log_.Members(0);
  } else {
    for (int i = 0; i < founders_; ++i) {
      if (!DisksLie() || !MayLie(i)) core.push_back(i);
    }
  }
  const size_t members = MembersChange() ? core.size() : founders_;
  while (core.size() > members / 2 + 1) {
    core.erase(core.begin() +
               static_cast<std::ptrdiff_t>(random->Below(core.size())));
  }
  if (MembersChange()) return core;
  injector_.Spare(std::vector<size_t>(core.begin(), core.end()));
  AwaitService(core);
  return core;
}

// Whatever becomes of the others, a majority goes on serving.
void LogSwarm::SufferOn(const std::vector<int>& core) {
  auto random = world_.NewRandom("suffer on");
  for (int i = 0; i < log_.size(); ++i) {
    if (std::count(core.begin(), core.end(), i) > 0) continue;
    if (random->Below(4) > 0)
      injector_.FailPermanently(static_cast<size_t>(i), *random);
  }
  // The leader may be one of them, and has to notice that first.
  const io::Duration longest =
      std::chrono::milliseconds(plan_.at("check-quorum-ms")) + 15s +
      2 * Elections();
  const io::Duration end = world_.elapsed() + random->Between(20s, 60s);
  while (world_.elapsed() < end && !world_.failure()) {
    AwaitAppend(core, longest);
    world_.RunFor(random->Between(10ms, 5s));
  }
  // A leader that suffers need not have reached them all.
  log_.network().ClearAllFaults();
  AwaitAppend(core, longest);
  AwaitEverything(core);
  ReadBack(core);
}

bool LogSwarm::CoreLeads(const std::vector<int>& core) {
  using State = log::LogStatus::State;
  if (!Rivals()) return !log_.Leaders().empty();
  for (const int i : core) {
    if (log_.progress(i).state == State::kLeading) return true;
  }
  // No replica campaigns by itself.
  for (const int i : core) {
    if (log_.progress(i).state == State::kFollowing) log_.Elect(i);
  }
  return false;
}

io::Duration LogSwarm::Elections() const {
  const io::Duration longest = std::chrono::milliseconds(
      plan_.at("election-ms") + plan_.at("election-more-ms"));
  return 3 * (plan_.at("other-flags") == 0
                  ? longest
                  : std::max(longest, kLongestOtherElection));
}

void LogSwarm::AwaitOpenDisks(const std::vector<int>& core) {
  // One may have got a directory whose own replica had ended: an operator has
  // to stop it.
  for (Process* process : second_processes_) {
    if (process->alive()) process->Kill();
  }
  injector_.AwaitDisks();
  // A slow disk first finishes its earlier calls.
  Await(
      [&] {
        return std::none_of(core.begin(), core.end(), [&](int i) {
          return log_.progress(i).state == log::LogStatus::State::kOpening;
        });
      },
      180s, "every disk is opened");
}

// A segment that a fault has delayed blocks its link until it arrives, so the
// bounds start then.
io::Duration LogSwarm::TimeUntilClear(const std::vector<int>& core) {
  io::Instant clear = world_.now();
  for (const int i : core) {
    for (const int other : core) {
      if (other == i) continue;
      clear = std::max(clear, log_.network().LastTrouble(
                                  log_.host(i).ip(), log_.host(other).ip()));
    }
  }
  return clear - world_.now();
}

// Checks the protocol's bounds for an election, an append, and the convergence
// of the core. The first 7 s allow for round trips and disks.
void LogSwarm::AwaitService(const std::vector<int>& core) {
  AwaitOpenDisks(core);
  // A leader may still step down because of such a segment.
  const io::Duration blocked = TimeUntilClear(core);
  Await([&] { return CoreLeads(core); }, 7s + Elections(),
        "a majority has a leader");
  // A replica looks every 5 s whether its disk has space again.
  const bool was_full = world_.faults().of(Fault::kDiskFull) > 0;
  AwaitAppend(core, (was_full ? 10s : 5s) +
                        (blocked > 0s ? blocked + Elections() : 0s));
  AwaitEverything(core);
  ReadBack(core);
}

void LogSwarm::AwaitAppend(const std::vector<int>& core, io::Duration at_most) {
  const auto succeeds = log_.NewAppendSucceeds();
  io::Instant next = world_.now();
  Await(
      [&] {
        if (succeeds()) return true;
        if (world_.now() < next) return false;
        next = world_.now() + 50ms;
        if (!CoreLeads(core)) return false;
        for (const int leader : log_.Leaders()) log_.Append(leader);
        return false;
      },
      at_most, "an append is acknowledged");
}

void LogSwarm::AwaitEverything(const std::vector<int>& core) {
  uint64_t end = 0;
  for (const int i : core) end = std::max(end, log_.progress(i).learned_upto);
  Await(
      [&] {
        return std::all_of(core.begin(), core.end(), [&](int i) {
          return log_.Quarantined(i) || log_.progress(i).learned_upto >= end;
        });
      },
      5s + TimeUntilClear(core),
      "every healed replica has learned all entries");
}

// Everything that was ever acknowledged, from each of them.
void LogSwarm::ReadBack(const std::vector<int>& core) {
  for (const int i : core) {
    if (!log_.up(i) || log_.Quarantined(i)) continue;
    Await(HasReadAll(world_, log_, i), 60s, "the log is read");
  }
}

}  // namespace

Plan DrawLogPlan(uint64_t seed) {
  auto random = io::SeededRandom(seed).Split("log plan");
  Plan plan;
  plan.Add({"quorum", Kind::kSize, DrawQuorum(*random), 1, 4});
  plan.Add({"spares", Kind::kSize, random->Below(3), 0, 5});
  plan.Add(
      {"fault-phase-ms", Kind::kTime, 2000 + random->Below(58000), 0, 3600000});
  plan.Add({"heal-core", Kind::kOption, random->Below(2), 0, 1});
  DrawOptions(*random, plan);
  DrawWork(*random, plan);
  FaultInjector::Draw(*random, plan);
  plan.Add({"second-process", Kind::kFault,
            random->Below(5) == 0 ? 1 + random->Below(50) : 0, 0, 10000});
  for (const char* knob_name : kDataLossKnobs) {
    const uint64_t drawn = random->Below(100);
    const bool on = random->Below(5) == 0;
    plan.Add({knob_name, Kind::kFault, on ? drawn : 0, 0, 10000});
  }
  FaultInjector::DrawRestarts(*random, plan);
  for (const char* knob_name : kMediaFaultKnobs) {
    const uint64_t drawn = 1 + random->Below(30);
    const bool on = random->Below(8) == 0;
    const bool is_event = absl::string_view(knob_name) == "stale-sector";
    plan.Add({knob_name, is_event ? Kind::kFault : Kind::kStrength,
              on ? drawn : 0, 0, 1000});
  }
  const uint64_t losses = 1 + random->Below(FoundersOf(plan));
  plan.Add({"data-loss", Kind::kStrength, losses, 0, 9});
  const uint64_t duels = 100 + random->Below(900);
  plan.Add(
      {"duels", Kind::kWork, plan.at("rivals") != 0 ? duels : 0, 0, 10000});
  const uint64_t stale_reads = 100 + random->Below(900);
  plan.Add({"stale-reads", Kind::kWork,
            plan.at("rivals") != 0 ? stale_reads : 0, 0, 10000});
  DrawProductionOptions(*random, plan);
  return plan;
}

void RunLogSwarm(World& world, const Plan& plan) {
  LogSwarm(world, plan).Run();
}

}  // namespace quorate::sim
