#include "fuzz/replica/steps.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/log/paxos/log.pb.h"
#include "fuzz/replica/mailbox.h"
#include "fuzz/replica/stepped_log.h"
#include "sim/cluster/log/log_laws.h"
#include "sim/report/narrator.h"

namespace quorate::fuzz {

const char kLogProperties[] =
    R"(Fuzzing the replicated log: up to 7 replicas, with their storage on simulated disks.
  Steps:   append, read, truncate, elect and change the members; delay, drop, duplicate
           and reorder messages; crash, damage a sector, and fail, fill or wipe a disk.
  Checks:  the replicas agree, and report only votes that are on their disks; every
           acknowledged entry stays readable; reads are fresh; a healed majority makes
           progress; each healed member can lead, and none is indispensable; and what
           an answer promises holds at once, through a power loss, and for good.
  Omits:   TCP, ZooKeeper, wrong clocks, older releases, and copied or restored disks.
           Swarm.Log and Swarm.Members have those, and Swarm.Election has ZooKeeper.
)";

namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using std::chrono_literals::operator""us;
using Kind = log::LogMessage::KindCase;

sim::LogClusterOptions OptionsOf(const Settings& settings) {
  sim::LogClusterOptions options{.replicas = settings.founders,
                                 .builtin_election = settings.builtin_election,
                                 .uses_network = false};
  options.log.segment_bytes = 64 << 10;
  options.log.reserve_bytes = 8 << 10;
  options.log.formation_delay = 100ms;
  options.log.membership_timeout = 3s;
  options.log.scrub_interval = 5s;
  if (settings.tests_timers) options.log.member_gone_after = 5s;
  options.log.appends_on_full_disk = settings.is_master;
  if (settings.is_master)
    options.log.rivalry = log::LogOptions::Rivalry::kByUse;
  return options;
}

struct NamedKinds {
  const char* name;
  Mailbox::Kinds kinds;
};

constexpr NamedKinds kSomeKinds[] = {
    {"requests for promises", kKinds<Kind::kPromise>},
    {"promises", kKinds<Kind::kPromiseReply, Kind::kSlotReply>},
    {"writes", kKinds<Kind::kWrite>},
    {"votes", kKinds<Kind::kWriteReply>},
    {"heartbeats", kKinds<Kind::kHeartbeat, Kind::kHeartbeatReply>},
    {"fetches", kKinds<Kind::kFetch, Kind::kFetchReply>},
    {"all news of chosen entries",
     kKinds<Kind::kLearned, Kind::kHeartbeat, Kind::kFetchReply>}};

// The journal keeps one copy of an entry of this size, and two of a small one.
constexpr size_t kLargeBytes = 20000;

}  // namespace

SteppedLog::SteppedLog(sim::World& world, const Settings& settings,
                       Counts& counts)
    : world_(world),
      settings_(settings),
      counts_(counts),
      log_(world, OptionsOf(settings)) {
  Say(settings.founders, " replicas form a log, with ", settings.spares,
      " spares; ",
      settings.builtin_election ? "they elect by themselves"
                                : "they campaign when they are asked to");
  log_.agreement().disks_remember = true;
  mailbox_.omits_optional_fields = settings.omits_optional_fields;
  const auto has_leader = [this] {
    if (log_.status(0).voting) log_.Elect(0);
    return !log_.Leaders().empty();
  };
  for (int i = 0; i < 100 && !has_leader(); ++i) world.RunFor(100ms);
  if (log_.Leaders().empty()) world.FailStuck("the log does not form");
  for (int i = 0; i < settings.spares; ++i)
    log_.Add(std::max(2, settings.founders / 2 + 1));
  // Empty disks must not form a second log.
  for (int i = 0; i < log_.size(); ++i) log_.SetAutoInitialize(i, false);
  world.RunFor(settings.spares > 0 ? 700ms : 10ms);
  log_.agreement().on_entry = [this](uint64_t, const log::EntryProto& entry) {
    counts_.elections += entry.type() == log::LEADER;
    counts_.commits += entry.type() == log::APPEND;
    counts_.changes += entry.type() == log::CONFIG;
  };
}

int SteppedLog::Pick(uint8_t choice) {
  if (choice % 3 == 1) return picked_;
  const std::vector<int> leaders = log_.Leaders();
  if (choice % 3 == 0 && !leaders.empty())
    return leaders[choice / 3 % leaders.size()];
  return picked_ = choice / 3 % log_.size();
}

// Short waits stop the protocol between two of its messages.
void SteppedLog::Wait(uint8_t choice) {
  constexpr io::Duration kTimes[] = {10ms, 10ms,  10ms,  10ms,  0ms,
                                     0ms,  300us, 250ms, 600ms, 1500ms};
  const size_t kind = choice % 16;
  if (kind < std::size(kTimes)) return world_.RunFor(kTimes[kind]);
  const uint64_t end = mailbox_.delivered() + 1 + choice / 16 % 12;
  world_.RunUntil([&] { return mailbox_.delivered() >= end; }, 10ms);
}

void SteppedLog::Take(const Step& step) {
  static constexpr std::pair<Action, int> kWeights[] = {
      {&SteppedLog::Append, 24},       {&SteppedLog::AppendBarely, 8},
      {&SteppedLog::AppendMany, 12},   {&SteppedLog::Read, 14},
      {&SteppedLog::Truncate, 10},     {&SteppedLog::ChangeMembers, 16},
      {&SteppedLog::Elect, 40},        {&SteppedLog::Disturb, 40},
      {&SteppedLog::Heal, 28},         {&SteppedLog::MoveMessage, 24},
      {&SteppedLog::Crash, 16},        {&SteppedLog::StartAll, 8},
      {&SteppedLog::DamageSector, 10}, {&SteppedLog::BreakDisk, 6}};
  int left = step.kind;
  for (const auto& [action, weight] : kWeights) {
    left -= weight;
    if (left >= 0) continue;
    (this->*action)(step);
    break;
  }
  Wait(step.wait);
}

// Appends, and runs until just after the replica has voted. With `is_bare`, no
// other follower gets the entry, and the leader reaches nobody afterwards.
void SteppedLog::AwaitVote(int i, size_t bytes, bool is_bare) {
  const uint64_t position = log_.agreement().learned();
  unsigned leaders = 0;
  for (const int leader : log_.Leaders()) {
    Say("replica", leader, " appends ", bytes + 10, " bytes");
    log_.Append(leader, bytes);
    leaders |= 1U << leader;
  }
  if (!is_bare) leaders = 0;
  SetRules(leaders, ~(1U << i), {.lost = Mailbox::kAllKinds});
  const std::string disk = log_.disks().NameOf(i);
  world_.RunUntil([&] { return log_.agreement().HasVoted(disk, position); },
                  10ms);
  if (leaders == 0) return;
  Say(NamesOf(leaders), " has reached only replica", i, ", and now nobody");
  SetRules(leaders, kEveryone, {.lost = Mailbox::kAllKinds});
}

void SteppedLog::AppendBarely(const Step& step) {
  AwaitVote(Pick(step.who), step.detail % 4 == 0 ? kLargeBytes : 0,
            /*is_bare=*/true);
}

// The power fails at the instant of the acknowledgement.
void SteppedLog::AppendAndLosePower(const Step& step) {
  const auto succeeds = log_.NewAppendSucceeds();
  for (const int leader : log_.Leaders()) {
    Say("replica", leader, " appends");
    log_.Append(leader, step.detail % 4 == 0 ? kLargeBytes : 0);
  }
  if (!world_.RunUntil(succeeds, 10ms)) return;
  counts_.crashes += log_.size();
  for (int i = 0; i < log_.size(); ++i) log_.LosePower(i);
  StartAll(step);
}

void SteppedLog::Append(const Step& step) {
  if (step.whom >= 240) return AppendAndLosePower(step);
  constexpr size_t kSizes[] = {0, 0, 0, 0, 0, 600, 5000, kLargeBytes};
  const size_t bytes = kSizes[step.detail % std::size(kSizes)];
  const int count = step.whom % 4 == 3 ? 3 : 1;
  for (const int leader : log_.Leaders()) {
    Say("replica", leader, " appends ", count, " x ", bytes + 10, " bytes");
    for (int i = 0; i < count; ++i) log_.Append(leader, bytes);
  }
}

// This fills the journal's segments, and leaves a follower far behind.
void SteppedLog::AppendMany(const Step& step) {
  const int count = 4 + step.whom % 40;
  const size_t bytes = step.detail % 4 == 0 ? 3000 : 0;
  Say("each leader appends ", count, " x ", bytes + 10, " bytes in turn");
  for (int i = 0; i < count; ++i) {
    const uint64_t before = log_.acknowledged();
    for (const int leader : log_.Leaders()) log_.Append(leader, bytes);
    if (!world_.RunUntil([&] { return log_.acknowledged() > before; }, 10ms))
      return;
  }
}

void SteppedLog::Read(const Step&) {
  for (const int leader : log_.Leaders()) {
    Say("replica", leader, " reads");
    log_.Read(leader);
  }
}

void SteppedLog::Truncate(const Step& step) {
  for (const int leader : log_.Leaders()) {
    const uint64_t end = log_.progress(leader).learned_upto;
    const uint64_t to = end - std::min<uint64_t>(end, step.detail % 3);
    Say("replica", leader, " truncates below position ", to);
    log_.Truncate(leader, to);
  }
}

// Members leave and other replicas join. A change takes effect at a tick.
void SteppedLog::ChangeMembers(const Step& step) {
  std::set<int> changed = {step.who % log_.size()};
  if (step.detail % 2 == 1) changed.insert(step.whom % log_.size());
  if (step.detail % 4 == 3) changed.insert(step.detail / 4 % log_.size());
  for (const int leader : log_.Leaders()) {
    const std::vector<int> members = log_.Members(leader);
    std::vector<int> added, removed;
    for (const int i : changed)
      (std::ranges::count(members, i) == 0 ? added : removed).push_back(i);
    Say("replica", leader, " adds {", absl::StrJoin(added, ", "),
        "} and removes {", absl::StrJoin(removed, ", "), "}");
    log_.ChangeMembers(leader, added, removed, /*bulk=*/step.detail < 224);
    if (step.whom / 64 == 2 && ActsOnChange(leader, removed, 2s)) return;
  }
}

bool SteppedLog::ActsOnChange(int leader, const std::vector<int>& removed,
                              io::Duration at_most) {
  const auto& outcome = log_.change_outcome;
  if (!world_.RunUntil([&] { return outcome.has_value(); }, at_most) ||
      !outcome->ok() || !log_.up(leader))
    return false;
  sim::ActOnChange(world_, log_, leader, removed);
  return true;
}

// A candidate that gives up and starts again has a new ballot.
void SteppedLog::Elect(const Step& step) {
  const int i = Pick(settings_.builtin_election ? 0 : step.who);
  const bool gives_up = settings_.builtin_election || step.detail % 4 >= 2;
  if (gives_up) {
    Say("replica", i, " gives up any term or election");
    log_.TransferLeadership(i, step.whom < 192
                                   ? std::nullopt
                                   : std::optional(step.whom % log_.size()));
  }
  if (settings_.builtin_election || step.detail % 16 == 15) return;
  Say("replica", i, " campaigns");
  log_.Elect(i);
}

std::string SteppedLog::NamesOf(unsigned replicas) const {
  if (replicas == kEveryone) return "all";
  std::vector<int> numbers;
  for (int i = 0; i < log_.size(); ++i) {
    if ((replicas >> i & 1) != 0) numbers.push_back(i);
  }
  return "replica" + absl::StrJoin(numbers, ", ");
}

void SteppedLog::SetRules(unsigned from, unsigned to, Mailbox::Rule rule) {
  for (int i = 0; i < log_.size(); ++i) {
    for (int j = 0; j < log_.size(); ++j) {
      if (i != j && (from >> i & to >> j & 1) != 0)
        mailbox_.SetRule(i, j, rule);
    }
  }
}

void SteppedLog::Disturb(const Step& step) {
  const unsigned one = 1U << Pick(step.who);
  const unsigned other = 1U << step.whom % log_.size();
  const size_t some = step.whom / 8 % (2 * std::size(kSomeKinds));
  const NamedKinds what = some < std::size(kSomeKinds)
                              ? kSomeKinds[some]
                              : NamedKinds{"all messages", Mailbox::kAllKinds};
  const bool loses = step.detail / 8 % 3 == 2;
  const auto disturb = [&](unsigned from, unsigned to) {
    Say("the network ", loses ? "loses " : "holds back ", what.name, " from ",
        NamesOf(from), " to ", NamesOf(to));
    SetRules(from, to, {loses ? 0 : what.kinds, loses ? what.kinds : 0});
  };
  const std::pair<unsigned, unsigned> sides[] = {
      {one, other},           {other, one},
      {one, kEveryone},       {kEveryone, one},
      {kEveryone, kEveryone}, {one, other},
      {one, kEveryone},       {one | other, ~(one | other)}};
  const auto [from, to] = sides[step.detail % 8];
  disturb(from, to);
  if (step.detail % 8 >= 5) disturb(to, from);
}

void SteppedLog::Heal(const Step& step) {
  const unsigned one = 1U << Pick(step.who);
  const unsigned others =
      step.detail % 2 == 0 ? kEveryone : 1U << step.whom % log_.size();
  const unsigned first = step.detail % 4 == 0 ? kEveryone : one;
  const bool loses = step.detail / 4 % 4 == 3;
  Say("the links between ", NamesOf(first), " and ", NamesOf(others), " work",
      loses ? ", and have lost what they held" : "");
  if (loses) {
    SetRules(first, others, {.lost = Mailbox::kAllKinds});
    SetRules(others, first, {.lost = Mailbox::kAllKinds});
    world_.RunFor(100us);
  }
  SetRules(first, others, {});
  SetRules(others, first, {});
}

void SteppedLog::MoveMessage(const Step& step) {
  const int how = step.detail % 4;
  const std::string message =
      how <= 1   ? mailbox_.DeliverHeld(step.who)
      : how == 3 ? mailbox_.DropHeld(step.who)
      : step.whom >= 192
          ? mailbox_.RepeatRequest(step.who)
          : mailbox_.Duplicate(step.who % 8 * (1 + step.whom % 4));
  if (message.empty()) return;
  Say("a ", message,
      how <= 1   ? " has arrived"
      : how == 2 ? " has arrived again"
                 : " is lost");
}

void SteppedLog::Crash(const Step& step) {
  const int i = Pick(step.who);
  if (!log_.up(i)) return;
  ++counts_.crashes;
  const bool loses_power = step.detail % 4 != 0;
  if (step.detail / 4 % 4 == 3) {
    const uint64_t calls = 1 + step.whom % 8;
    Say("replica", i, " will ", loses_power ? "lose power" : "die", " in ",
        calls, " disk calls");
    return log_.process(i).DieAtDiskCall(calls, loses_power);
  }
  loses_power ? log_.LosePower(i) : log_.Kill(i);
  if (step.whom % 4 == 3) return;
  Say("replica", i, " starts");
  log_.Start(i);
}

void SteppedLog::StartAll(const Step&) {
  for (int i = 0; i < log_.size(); ++i) {
    if (log_.up(i)) continue;
    Say("replica", i, " starts");
    log_.Start(i);
  }
}

// Sectors count from the end of the written part, where the latest votes are.
void SteppedLog::DamageSector(const Step& step) {
  constexpr size_t kSector = sim::FileSystem::kSectorBytes;
  constexpr const char* kFiles[] = {"journal", "journal", "records/",
                                    "superblock"};
  constexpr size_t kDepths[] = {4, 32, 256};
  const int i = Pick(step.who);
  if (!damaged_.insert(i).second) return;
  if (step.whom / 8 % 3 != 0)
    AwaitVote(i, step.whom / 24 % 2 == 0 ? 0 : kLargeBytes,
              /*is_bare=*/step.whom / 8 % 3 == 1);
  ++counts_.crashes;
  log_.LosePower(i);
  if (step.detail % 8 == 7) {
    Say("replica", i, " loses all its files but the superblock");
    log_.LoseContents(i, /*zeros=*/step.whom % 2 == 0);
    // It may fetch any entry again before the oracle is asked.
    log_.SetDiskState(i, sim::DiskState::kDamaged);
    return log_.Start(i);
  }
  const char* const name = kFiles[step.whom % std::size(kFiles)];
  std::vector<std::pair<std::string, size_t>> sectors;
  auto files = log_.Files(i);
  for (const auto& [path, file] : files) {
    if (!absl::StrContains(path, name)) continue;
    for (size_t at = file->content.find_first_not_of('\0');
         at != std::string::npos;
         at = file->content.find_first_not_of('\0', at + kSector)) {
      at -= at % kSector;
      sectors.emplace_back(path, at);
    }
  }
  if (!sectors.empty()) {
    const size_t back = step.detail / 3 % kDepths[step.detail % 3];
    const auto& [path, at] = sectors.rbegin()[back % sectors.size()];
    const bool zeroes = step.whom / 4 % 2 == 0;
    Say("byte ", at, " of replica", i, ":", path, " begins a sector of ",
        zeroes ? "zeros" : "garbage");
    std::string& content = files[path]->content;
    std::fill_n(&content[at], std::min(kSector, content.size() - at),
                zeroes ? '\0' : 'Z');
    files[path]->durable = content;
    // The superblock has other copies.
    if (!path.ends_with("superblock"))
      log_.SetDiskState(i, sim::DiskState::kDamaged);
  }
  log_.Start(i);
}

void SteppedLog::BreakDisk(const Step& step) {
  const int i = Pick(step.who);
  sim::FileSystem& files = log_.host(i).files();
  const int how = step.detail % 8;
  if (how <= 1) {
    Say("the disk of replica", i, " is slow for a second");
    log_.host(i).SetDiskStall(5ms, world_.elapsed() + 1s);
  } else if (how <= 3) {
    // Errors in two starts in a row would rightly end the replica's vote.
    if (!failed_.insert(i).second) return;
    Say("the next ", how == 2 ? "sync" : "write", " of replica", i, " fails");
    (how == 2 ? files.failing_syncs : files.failing_writes) = 1;
    if (step.whom % 2 == 0) return;
    AwaitVote(i, 0, /*is_bare=*/step.whom % 4 == 1);
    Crash({.who = step.who, .detail = 1});
  } else if (how <= 5) {
    Say("the disk of replica", i, files.full() ? " has space" : " is full");
    files.SetFull(!files.full());
    was_full_ = true;
  } else {
    log_.LosePower(i);
    Say("replica", i, " starts with an empty disk");
    log_.Wipe(i);
    log_.Start(i);
  }
}

std::optional<std::string> RunSteps(absl::string_view input, Counts& counts,
                                    bool narrates) {
  std::vector<Step> steps(std::min(input.size() / kStepBytes, kMaxSteps));
  if (steps.empty()) return std::nullopt;
  std::memcpy(steps.data(), input.data(), steps.size() * kStepBytes);
  ++counts.inputs;
  sim::Narrator narrator(
      [](const std::string& line) { std::puts(line.c_str()); });
  const Settings settings(steps.front());
  sim::World world(settings.seed);
  world.max_events = 1'000'000;
  if (narrates) world.observer = &narrator;
  SteppedLog log(world, settings, counts);
  for (size_t i = 1; i < steps.size() && !world.failure(); ++i)
    log.Take(steps[i]);
  if (!world.failure()) log.Finish();
  return world.failure();
}

}  // namespace quorate::fuzz
