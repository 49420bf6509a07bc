#include "sim/swarms/log/mistakes.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/swarms/log/operated_log.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

class FallibleOperator {
 public:
  FallibleOperator(World& world, io::Random& choices,
                   const MistakeOptions& options)
      : world_(world),
        choices_(choices),
        takes_turns_(options.takes_turns),
        log_(world) {
    if (options.truncates) log_.BeginTruncations();
    if (options.is_unused) log_.OmitUsageMarks();
    if (options.is_founded && options.host_decides) log_.LetHostsDecide();
  }

  // The host and its copies take turns at two addresses.
  void RunFounded(uint64_t mistakes) {
    log_.Start(0, kFounded);
    log_.Check();
    for (; mistakes > 0 && !world_.failure(); --mistakes) {
      if (log_.Writers().size() != 1)
        return log_.Fail("neither the host nor its copy takes writes");
      MoveOrClone(*log_.Writers().begin());
      log_.Check();
    }
  }

  void Run(uint64_t mistakes) {
    Form();
    while (!steps_.empty() && !OneIn(4)) TakeNextStep();
    for (; mistakes > 0 && !world_.failure(); --mistakes) {
      if (OneIn(2)) {
        MakeMistake();
        Pause();
      } else {
        MakeSingleMistake();
      }
      for (uint64_t n = choices_.Below(8); n > 0; --n) TakeNextStep();
    }
    Check();
    if (!world_.failure()) Repair();
  }

 private:
  using Flags = OperatedLog::Flags;
  using Hosts = std::set<int>;

  inline static const Flags kFounded = {.quorum = 0};

  bool OneIn(uint64_t n) { return choices_.Below(n) == n - 1; }
  int AnyOf(int hosts) { return static_cast<int>(choices_.Below(hosts)); }
  Flags Right() const { return OperatedLog::Among(size_); }
  void Pause() { world_.RunFor(OneIn(2) ? 0ms : choices_.Between(0ms, 8s)); }

  // The right procedures. Each queues its commands.

  void QueueStarts(int from, int to, bool empty) {
    for (int i = from; i < to; ++i) {
      steps_.emplace_back([this, i, empty] {
        if (empty) log_.Wipe(i);
        log_.Start(i, Right());
      });
    }
  }

  void Form() {
    size_ = OneIn(2) ? 3 : 1;
    QueueStarts(0, size_, /*empty=*/false);
  }

  void Grow() {
    size_ += 2;
    QueueStarts(0, size_ - 2, /*empty=*/false);
    QueueStarts(size_ - 2, size_, /*empty=*/true);
  }

  void Shrink() {
    size_ = 3;
    for (const int i : {3, 4}) steps_.emplace_back([this, i] { log_.Stop(i); });
    QueueStarts(0, size_, /*empty=*/false);
  }

  void Recover() {
    steps_.emplace_back([this] {
      for (int i = 0; i < size_; ++i) log_.Stop(i);
      log_.Force(0);
      log_.Start(0, Right());
    });
    QueueStarts(1, size_, /*empty=*/true);
  }

  void TakeNextStep() {
    if (steps_.empty()) {
      Check();
      if (size_ > 1 && OneIn(3)) {
        Recover();
      } else {
        size_ == OperatedLog::kHosts ? Shrink() : Grow();
      }
      return;
    }
    steps_.front()();
    steps_.pop_front();
    Pause();
    if (const int i = AnyOf(size_); OneIn(2)) snapshots_[i] = log_.Snapshot(i);
  }

  // The mistakes. Each returns the hosts that may lose their votes by it.

  // A machine may boot before its network is up.
  void StartMistaken(int i, Flags flags) {
    if (may_isolate_ && OneIn(4)) log_.Isolate(i);
    log_.Start(i, std::move(flags));
    Pause();
  }

  Hosts Clone() {
    const int from = AnyOf(size_);
    const bool is_stopped = OneIn(2);
    if (log_.up(from)) world_.RunFor(choices_.Between(0s, 3s));
    Hosts copies = {AnyOf(OperatedLog::kHosts), AnyOf(3)};
    copies.erase(from);
    if (is_stopped) log_.Stop(from);
    for (const int to : copies) log_.Clone(from, to);
    Flags flags = OperatedLog::Among(std::max(size_, 3));
    flags.peers.insert(copies.begin(), copies.end());
    if (is_stopped) StartMistaken(from, flags);
    for (const int to : copies) StartMistaken(to, flags);
    if (OneIn(2)) Check();
    copies.insert(from);
    return copies;
  }

  // After a move, the old server may boot again. A copy may be of any age.
  void MoveOrClone(int from) {
    const int to = 1 - from;
    const bool moves = OneIn(2);
    if (moves) log_.Stop(from);
    log_.Clone(from, to);
    Pause();
    StartMistaken(to, kFounded);
    if (OneIn(2)) StartMistaken(from, kFounded);
  }

  Hosts Revert() {
    const int i = AnyOf(size_);
    if (!snapshots_.contains(i)) return {};
    log_.Revert(i, snapshots_[i]);
    StartMistaken(i, Right());
    return {i};
  }

  // Two majorities take turns, and their common member forgets the first.
  Hosts RevertBetweenMajorities() {
    const int common = size_ / 2;
    const auto run_only = [this](int first, int last) {
      for (int i = 0; i < size_; ++i) log_.Stop(i);
      for (int i = first; i <= last; ++i) log_.Start(i, Right());
      world_.RunFor(choices_.Between(3s, 8s));
    };
    const FileSystem::NodePtr snapshot = log_.Snapshot(common);
    run_only(0, common);
    log_.Revert(common, snapshot);
    run_only(common, size_ - 1);
    for (int i = 0; i < common; ++i) StartMistaken(i, Right());
    return Right().peers;
  }

  Hosts StartWithDefaults() {
    const int i = AnyOf(size_);
    if (!OneIn(4)) log_.Wipe(i);
    log_.Start(i, {});
    world_.RunFor(choices_.Between(0ms, 5s));
    if (!OneIn(4)) StartMistaken(i, Right());
    if (OneIn(2)) Check();
    return {i};
  }

  Hosts MistypeFlags() {
    Flags flags = Right();
    if (OneIn(2)) {
      flags.quorum = 1 + AnyOf(3);
    } else {
      flags.peers = {AnyOf(OperatedLog::kHosts), AnyOf(OperatedLog::kHosts)};
    }
    Hosts hosts;
    for (int n = 1 + AnyOf(size_); n > 0; --n) hosts.insert(size_ - n);
    for (const int i : hosts) StartMistaken(i, flags);
    if (!OneIn(2)) return hosts;
    // The others are rebooted, which may shrink the log.
    const int others = size_ - static_cast<int>(hosts.size());
    for (int i = 0; i < others; ++i) log_.Stop(i);
    world_.RunFor(10s);
    for (int i = 0; i < others; ++i) log_.Start(i, Right());
    return Right().peers;
  }

  Hosts RecoverSeveral() {
    const Hosts hosts = {AnyOf(size_), AnyOf(size_), AnyOf(size_)};
    const FileSystem::NodePtr backup =
        OneIn(2) ? log_.BackUp(*hosts.begin()) : nullptr;
    for (const int i : hosts) backup ? log_.Restore(i, backup) : log_.Force(i);
    Pause();
    for (const int i : hosts) StartMistaken(i, Right());
    return hosts;
  }

  Hosts MakeMistake() {
    const uint64_t kind = choices_.Below(6);
    world_.Note("operator", "makes mistake", kind);
    if (kind <= 1) return Clone();
    if (kind == 2) return takes_turns_ ? RevertBetweenMajorities() : Revert();
    if (kind == 3) return StartWithDefaults();
    return kind == 4 ? MistypeFlags() : RecoverSeveral();
  }

  // Whether exactly the declared hosts run, as members under one leader.
  bool IsSound() const {
    const Hosts writers = log_.Writers();
    if (writers.size() != 1) return false;
    const int leader = *writers.begin();
    for (int i = 0; i < OperatedLog::kHosts; ++i) {
      if (log_.up(i) != (i < size_)) return false;
      if (log_.up(i) && (log_.flags(i) != Right() || !log_.status(i).voting ||
                         !log_.Follows(i, leader)))
        return false;
    }
    return std::ssize(log_.status(leader).members) == size_;
  }

  void MakeSingleMistake() {
    Check();
    const bool was_sound = IsSound();
    const std::string cluster = log_.status(0).cluster_id;
    const size_t before = log_.writes().size();
    // A recovery that has led out of reach deposes the others, as it must.
    may_isolate_ = false;
    const Hosts harmed = MakeMistake();
    may_isolate_ = true;
    Check();
    const auto members =
        std::ranges::count_if(harmed, [this](int i) { return i < size_; });
    const bool is_copied = size_ == 1 && harmed.size() > 1;
    if (!was_sound || world_.failure() || (members > size_ / 2 && !is_copied))
      return;
    const auto has_all = [&](int leader) {
      return std::all_of(log_.writes().begin() + before - 1,
                         log_.writes().end(), [&](const auto& write) {
                           return write.cluster_id != cluster ||
                                  log_.Holds(leader, write.payload);
                         });
    };
    if (std::ranges::none_of(log_.Writers(), has_all))
      log_.Fail("a sound majority has lost its leader, or a write");
  }

  void Check() {
    log_.Check();
    for (const int leader : log_.Writers()) {
      const log::LogStatus status = log_.status(leader);
      const int quorum = static_cast<int>(status.members.size()) / 2 + 1;
      auto& voters = voters_[{status.cluster_id, status.generation}];
      voters.insert(status.members.begin(), status.members.end());
      for (const log::LogStatus::Peer& peer : status.peers) {
        if (peer.state == "learner" && voters.contains(peer.id) &&
            peer.declared_quorum > quorum)
          log_.Fail("a member that was dropped passes for a learner");
      }
    }
  }

  // Keeps a history that works, or else forces one.
  void Repair() {
    const Hosts writers = log_.Writers();
    int kept = writers.empty() ? 0 : *writers.begin();
    size_ = OperatedLog::kHosts;
    Hosts followers;
    for (int i = 0; i < size_ && !writers.empty(); ++i) {
      if (log_.Follows(i, kept) && log_.status(i).voting &&
          log_.status(i).leader_id == log_.status(kept).member_id)
        followers.insert(i);
    }
    if (writers.empty() && log_.Force(kept)) followers = {kept};
    for (int i = 0; i < size_; ++i) {
      if (!followers.contains(i)) log_.Wipe(i);
    }
    for (int i = 0; i < size_; ++i) log_.Start(i, Right());
    Check();
    for (int i = 0; i < size_; ++i) {
      const Hosts leaders = log_.Writers();
      if (leaders.size() != 1 || !log_.Follows(i, *leaders.begin()))
        return world_.FailStuck("the documented repair does not work");
    }
  }

  World& world_;
  io::Random& choices_;
  const bool takes_turns_;
  OperatedLog log_;
  int size_ = 1;  // The operator wants the log on that many of the first hosts.
  bool may_isolate_ = true;
  std::deque<std::function<void()>> steps_;
  std::map<int, FileSystem::NodePtr> snapshots_;
  // All that were seen as members, by cluster and generation.
  std::map<std::pair<std::string, uint32_t>, std::set<std::string>> voters_;
};

}  // namespace

void MakeMistakes(World& world, io::Random& choices, uint64_t mistakes) {
  MakeMistakes(world, choices, mistakes, {});
}

void MakeMistakes(World& world, io::Random& choices, uint64_t mistakes,
                  const MistakeOptions& options) {
  FallibleOperator user(world, choices, options);
  options.is_founded ? user.RunFounded(mistakes) : user.Run(mistakes);
}

}  // namespace quorate::sim
