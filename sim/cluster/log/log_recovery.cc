#include "sim/cluster/log/log_recovery.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""s;
using State = log::LogStatus::State;

// The protocol's bounds for an election, an append, and convergence.
constexpr io::Duration kLeader = 10s;
constexpr io::Duration kAppend = 5s;
constexpr io::Duration kConvergence = 5s;
// An unanswered append may have gone to a leader that cannot commit it.
constexpr io::Duration kAppendAgain = std::chrono::milliseconds(100);
constexpr io::Duration kReadAgain = std::chrono::milliseconds(100);
// Damage is found and fetched entry by entry.
constexpr io::Duration kRepair = 20s;
// Long enough for several elections to come to nothing.
constexpr io::Duration kHalt = 15s;

class Demand {
 public:
  Demand(World& world, LogCluster& log, const Prognosis& prognosis)
      : world_(world), log_(log), prognosis_(prognosis) {}

  void GoesOn();
  void Halts();
  void GoesOnOrSaysWhy();

 private:
  // Appends for a while.
  void Tries(const std::function<bool()>& enough);
  void Await(const std::function<bool()>& condition, io::Duration at_most,
             const char* what);
  bool Counts(int i);
  void ReadAll();
  bool SaysAnything();
  bool SaysWhy();
  std::vector<std::string> MissingForMajority(std::vector<std::string> missing);
  bool Named(const log::LogStatus& view);

  World& world_;
  LogCluster& log_;
  const Prognosis& prognosis_;
};

void Demand::Await(const std::function<bool()>& condition, io::Duration at_most,
                   const char* what) {
  if (world_.RunUntil(condition, at_most)) return;
  world_.FailStuck(absl::StrCat("the log ", ToString(prognosis_.recovery),
                                ", as ", prognosis_.reason, "; not within ",
                                at_most / 1s, " s: ", what));
}

void Demand::GoesOn() {
  Await([this] { return AskForLeader(log_) >= 0; }, kLeader, "one leads");
  const auto succeeds = log_.NewAppendSucceeds();
  io::Instant next = world_.now();
  Await(
      [&] {
        const int leader = AskForLeader(log_);
        if (leader >= 0 && world_.now() >= next) {
          log_.Append(leader);
          next = world_.now() + kAppendAgain;
        }
        return succeeds();
      },
      kAppend, "an append is acknowledged");
  // Without a leader all may lack what its predecessor has acknowledged last.
  Await([this] { return AskForLeader(log_) >= 0 && log_.Converged(); },
        kConvergence, "all that run have everything");
  for (int i = 0; i < log_.size() && !world_.failure(); ++i) {
    if (!Counts(i)) continue;
    log_.durability().EndsAt(log_.host(i).name(),
                             log_.progress(i).learned_upto);
  }
  ReadAll();
  log_.NoteRepairs();
}

bool Demand::Counts(int i) {
  return log_.up(i) && !log_.foreign(i) && !log_.Quarantined(i);
}

void Demand::ReadAll() {
  for (int i = 0; i < log_.size() && !world_.failure(); ++i) {
    if (Counts(i)) {
      Await(HasReadAll(world_, log_, i), kRepair, "everything can be read");
    }
  }
}

void Demand::Tries(const std::function<bool()>& enough) {
  const io::Instant end = world_.now() + kHalt;
  while (world_.now() < end && !world_.failure() && !enough()) {
    AskForLeader(log_);
    for (const int leader : log_.Leaders()) log_.Append(leader);
    world_.RunFor(std::chrono::milliseconds(500));
  }
}

void Demand::Halts() {
  const auto succeeds = log_.NewAppendSucceeds();
  bool said = false;
  Tries([&] {
    said = said || SaysWhy();
    return false;
  });
  if (succeeds()) {
    return world_.Fail(
        absl::StrCat("the log goes on although ", prognosis_.reason));
  }
  if (!said) {
    world_.FailStuck(absl::StrCat("the log halts, as ", prognosis_.reason,
                                  ", and no member says so"));
  }
  world_.Tolerate("the log halted: a majority or a chosen entry is lost");
}

// The oracle cannot predict what the log waits for, but the log must name it.
void Demand::GoesOnOrSaysWhy() {
  const auto succeeds = log_.NewAppendSucceeds();
  bool said = false;
  Tries([&] {
    // What a replica waited for at first may have arrived since.
    said = SaysAnything();
    return succeeds();
  });
  if (succeeds()) return;
  if (said) return world_.Tolerate("the log halted: its majority is in doubt");
  world_.FailStuck(absl::StrCat("the log halts, which it may, as ",
                                prognosis_.reason, ", and no member says why"));
}

// That a spare has no vote explains nothing. True, too, if only spares run.
bool Demand::SaysAnything() {
  bool any_replica = false;
  for (int i = 0; i < log_.size(); ++i) {
    if (!log_.up(i) || log_.progress(i).state == State::kJoining) continue;
    if (!log_.status(i).explanation.empty()) return true;
    any_replica = true;
  }
  return !any_replica;
}

// Keeps the members that are gone or quarantined, if the others are no
// majority.
std::vector<std::string> Demand::MissingForMajority(
    std::vector<std::string> missing) {
  const size_t members = missing.size();
  for (int i = 0; i < log_.size(); ++i) {
    if (log_.retired(i) || log_.Quarantined(i)) continue;
    std::erase(missing, log_.disks().MemberOn(i));
  }
  if (members - missing.size() > members / 2) missing.clear();
  return missing;
}

bool Demand::Named(const log::LogStatus& view) {
  const std::string& explanation = view.explanation;
  const auto names_position = [&](uint64_t position) {
    return absl::StrContains(absl::StrCat(explanation, " "),
                             absl::StrCat("position ", position, " "));
  };
  // A replica knows nothing of the members behind its own damaged entry.
  if (view.members != log_.agreement().members() &&
      names_position(view.learned_upto))
    return true;
  std::vector<std::string> members = prognosis_.missing_members;
  if (prognosis_.missing_position) {
    // The log may stop earlier, at an entry that survives but that no replica
    // knows to be chosen. A quarantined replica serves no entries, so the
    // others never reach what only it has learned.
    uint64_t end = 0;
    for (int i = 0; i < log_.size(); ++i) {
      if (log_.Quarantined(i)) continue;
      end = std::max(end, log_.progress(i).learned_upto);
    }
    if (names_position(std::min(end, *prognosis_.missing_position)))
      return true;
    // Without a majority, no replica gets far enough to miss the entry.
    members = MissingForMajority(log_.agreement().members());
    // The latest change of the members may be among the lost entries.
    if (members.empty()) members = MissingForMajority(view.members);
  }
  for (const std::string& member : members) {
    const std::string id =
        absl::BytesToHexString(absl::string_view(member).substr(0, 4));
    if (absl::StrContains(explanation, id)) return true;
  }
  return false;
}

// True, too, if no member is there that could; one that opens its disk will.
bool Demand::SaysWhy() {
  bool any_replica = false;
  for (int i = 0; i < log_.size(); ++i) {
    if (!log_.up(i)) continue;
    const log::LogStatus view = log_.status(i);
    if (view.state == State::kOpening || view.state == State::kFollowing ||
        view.state == State::kElecting || view.state == State::kLeading) {
      any_replica = true;
      if (Named(view)) return true;
    }
  }
  return !any_replica;
}

bool IsMajorityOfAll(LogCluster& log, const std::vector<int>& replicas) {
  return std::ranges::all_of(
      log.agreement().LiveMemberships(), [&](const auto& members) {
        const size_t present = std::ranges::count_if(replicas, [&](int i) {
          return std::ranges::count(members, log.disks().MemberOn(i)) != 0;
        });
        return present > members.size() / 2;
      });
}

}  // namespace

bool IsSound(LogCluster& log, int i) {
  return !log.retired(i) && !log.foreign(i) && !log.disks().WasQuarantined(i) &&
         log.disks().Known(i).state == DiskState::kWhole;
}

bool AppendsWithin(World& world, LogCluster& log,
                   const std::vector<int>& replicas, io::Duration at_most) {
  const auto succeeds = log.NewAppendSucceeds();
  const auto leads = [&](int i) {
    return log.progress(i).state == State::kLeading;
  };
  for (const io::Instant end = world.now() + at_most;
       world.now() < end && !world.failure();) {
    const bool has_leader = std::ranges::any_of(replicas, leads);
    for (const int i : replicas) {
      if (leads(i)) log.Append(i);
      if (!has_leader && log.progress(i).state == State::kFollowing)
        log.Elect(i);
    }
    if (world.RunUntil(succeeds, kAppendAgain)) return true;
  }
  return false;
}

std::vector<int> DrawMajority(LogCluster& log, io::Random& random) {
  std::vector<int> majority;
  for (int i = 0; i < log.size(); ++i) {
    if (!IsSound(log, i)) continue;
    const auto place = static_cast<int>(random.Below(majority.size() + 1));
    majority.insert(majority.begin() + place, i);
  }
  if (!IsMajorityOfAll(log, majority)) return {};
  for (const int i : std::vector<int>(majority)) {
    std::erase(majority, i);
    if (!IsMajorityOfAll(log, majority)) majority.push_back(i);
  }
  return majority;
}

void AwaitProgress(World& world, LogCluster& log,
                   const std::vector<int>& majority, io::Duration delay) {
  const std::string healed =
      absl::StrCat("replica", absl::StrJoin(majority, ", replica"));
  if (!AppendsWithin(world, log, majority, kLeader + kAppend + delay)) {
    // A change that was only requested may have been proposed since.
    if (!IsMajorityOfAll(log, majority))
      return world.Tolerate("a healed majority halted: the members changed");
    return world.FailStuck(
        "a healed majority acknowledges nothing\n  healed: " + healed);
  }
  const uint64_t position = log.durability().highest();
  const auto has_learned = [&](int i) {
    return log.progress(i).learned_upto > position;
  };
  if (world.RunUntil([&] { return std::ranges::all_of(majority, has_learned); },
                     kConvergence + delay))
    return;
  world.FailStuck("a healed replica does not catch up\n  healed: " + healed);
}

int AskForLeader(LogCluster& log) {
  const auto leaders = [&log] {
    std::vector<int> all = log.Leaders();
    std::erase_if(all, [&log](int i) { return log.foreign(i); });
    return all;
  };
  for (int i = 0; i < log.size() && leaders().empty(); ++i) {
    if (log.progress(i).state == State::kFollowing) log.Elect(i);
  }
  const std::vector<int> found = leaders();
  return found.size() == 1 ? found[0] : -1;
}

std::function<bool()> HasReadAll(World& world, LogCluster& log, int i) {
  struct Reading {
    bool asked = false;
    bool done = false;
    io::Instant next;
  };
  return [&world, &log, i, reading = std::make_shared<Reading>()] {
    if (!reading->asked && world.now() >= reading->next) {
      reading->asked = true;
      reading->next = world.now() + kReadAgain;
      log.ReadBack(i, [reading](const absl::Status& outcome) {
        reading->asked = reading->done = outcome.ok();
      });
    }
    return reading->done;
  };
}

Recovery AwaitRecovery(World& world, LogCluster& log) {
  log.HealAll();
  const Prognosis prognosis = log.Foresee();
  world.Note("oracle", ToString(prognosis.recovery), prognosis.reason);
  Demand demand(world, log, prognosis);
  switch (prognosis.recovery) {
    case Recovery::kMust:
      demand.GoesOn();
      break;
    case Recovery::kMustNot:
      demand.Halts();
      break;
    case Recovery::kMay:
      demand.GoesOnOrSaysWhy();
      break;
  }
  return prognosis.recovery;
}

}  // namespace quorate::sim
