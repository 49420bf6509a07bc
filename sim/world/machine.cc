#include "sim/world/machine.h"

#include <glog/logging.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/world/containers.h"
#include "sim/world/coordination.h"
#include "sim/world/network.h"
#include "sim/world/pool.h"
#include "sim/world/process_disk.h"

namespace quorate::sim {
namespace {

// A process that was stopped for that long acts on what is no longer true.
constexpr io::Duration kZombieAfter = std::chrono::seconds(10);
constexpr io::Duration kSlowCall = std::chrono::milliseconds(1);

const Process* running_process = nullptr;

}  // namespace

const Process* RunningProcess() { return running_process; }

Host::Host(World& world, Network& network, std::string name, std::string ip)
    : world_(world),
      network_(network),
      name_(std::move(name)),
      ip_(std::move(ip)),
      random_(world.NewRandom(absl::StrCat("host ", name_))),
      files_(world, name_),
      clock_(world, name_),
      containers_(std::make_unique<HostContainers>(*this)) {
  network_.Register(this);
}

Host::~Host() { TurnOff(); }

void Host::TurnOff() {
  up_ = false;
  ++outages_;
  if (asleep_) world_.Span(name_, "asleep", false);
  asleep_ = false;
  clock_.Wake();
  // Its processes are among those here.
  containers_->LosePower();
  // Iterate by index, because an `on_ended` callback may start another process.
  for (size_t i = 0; i < processes_.size(); ++i) processes_[i]->Vanish();
}

Process& Host::Start(const std::string& name, ProgramFactory factory) {
  CHECK(up_) << name_ << " has no power";
  NoteTrouble(world_.now());
  processes_.push_back(std::make_unique<Process>(*this, name, ++started_));
  Process& process = *processes_.back();
  process.Begin(std::move(factory));
  return process;
}

void Host::LosePower() {
  world_.Note(name_, "loses power", uint64_t{0});
  world_.Took(Fault::kPowerLoss, name_);
  if (up_) world_.Span(name_, "no power", true);
  TurnOff();
  files_.LosePower(*random_);
}

void Host::Boot() {
  if (!up_) world_.Span(name_, "no power", false);
  up_ = true;
  Wake();
}

void Host::SetDiskStall(io::Duration each_call, io::Duration until) {
  disk_stall_ = each_call;
  disk_stall_until_ = until;
  world_.Span(name_, "slow disk", each_call > io::Duration::zero());
}

std::optional<io::Duration> Host::LastSlowCall() const {
  std::optional<io::Duration> last;
  for (const auto& process : processes_) {
    if (process->alive()) last = std::max(last, process->last_slow_call_);
  }
  return last;
}

void Host::NoteTrouble(io::Instant until) {
  last_trouble_ = std::max(last_trouble_, until);
}

void Host::Suspend() {
  if (!up()) return;
  world_.Note(name_, "falls asleep", uint64_t{0});
  for (const auto& process : processes_) {
    if (!process->paused()) process->Stop();
  }
  asleep_ = true;
  world_.Span(name_, "asleep", true);
  clock_.Sleep();
}

void Host::Wake() {
  if (!asleep_) return;
  world_.Took(Fault::kSuspend, name_);
  asleep_ = false;
  world_.Span(name_, "asleep", false);
  clock_.Wake();
  containers_->Wake();
  // Iterate by index, because a callback may start further processes.
  for (size_t i = 0; i < processes_.size(); ++i) {
    if (!processes_[i]->paused()) processes_[i]->Continue();
  }
}

class Process::EventRunner final : public Runner {
 public:
  explicit EventRunner(Process& process) : process_(&process) {}

  void Run(std::function<void()>&& callback) override {
    if (process_ != nullptr) process_->Run(std::move(callback));
  }
  bool over() const { return process_ == nullptr; }
  void End() { process_ = nullptr; }

 private:
  Process* process_;
};

// Timers are kept here, so that cancelling works while the process is paused
// and its timers wait to run.
class Process::VirtualClock final : public io::Clock {
 public:
  explicit VirtualClock(Process& process) : process_(process) {}

  io::Instant Now() const override { return host_clock().Now(); }
  io::WallTime WallNow() const override {
    if (process_.running_) host_clock().OnWallRead();
    return host_clock().WallNow();
  }
  // Returns the timers that are due by now, in order.
  std::vector<uint64_t> Overdue() const {
    const auto due = [this](uint64_t id) { return timers_.Find(id)->due; };
    std::vector<uint64_t> ids = timers_.ids();
    std::erase_if(ids, [&](uint64_t id) { return due(id) > Now(); });
    std::stable_sort(ids.begin(), ids.end(),
                     [&](uint64_t a, uint64_t b) { return due(a) < due(b); });
    return ids;
  }
  // Unless it has run or was cancelled.
  void Fire(uint64_t id) {
    Pending* timer = timers_.Find(id);
    if (timer == nullptr) return;
    // The clock has been slowed down or has stood still.
    if (Now() < timer->due) return Arm(*timer);
    host_clock().OnTimer();
    const std::function<void()> callback = Take(*timer);
    callback();
  }
  void AgeLongTimers(io::Duration time) {
    for (const uint64_t id : timers_.ids()) {
      Pending& timer = *timers_.Find(id);
      if (!timer.is_long) continue;
      process_.world().Cancel(timer.event);
      timer.due = std::max(Now(), timer.due - time);
      Arm(timer);
    }
  }
  // Destroying the callbacks' captures may cancel other timers.
  void Clear() {
    for (const uint64_t id : timers_.ids()) {
      if (Pending* timer = timers_.Find(id)) Take(*timer);
    }
  }

 protected:
  uint64_t Schedule(io::Duration delay,
                    std::function<void()> callback) override {
    Pending& timer = timers_.Take();
    timer.callback = std::move(callback);
    timer.is_long = delay >= std::chrono::minutes(15);
    timer.due = Now() + std::max(delay, io::Duration::zero());
    Arm(timer);
    return timer.id;
  }

  void Cancel(uint64_t id) override {
    Pending* timer = timers_.Find(id);
    if (timer == nullptr) return;
    process_.world().Cancel(timer->event);
    Take(*timer);
  }

 private:
  struct Pending {
    uint64_t id = 0;
    std::function<void()> callback;
    io::Instant due;     // by this clock
    uint64_t event = 0;  // of the world
    bool is_long = false;
  };

  HostClock& host_clock() const { return process_.host().clock(); }

  void Arm(Pending& timer) {
    const io::Instant when = host_clock().WhenItIs(timer.due);
    timer.event = process_.Later(when - process_.world().now(), "timer",
                                 [this, id = timer.id] { Fire(id); });
  }

  // Destroying the callback's captures may cancel further timers.
  std::function<void()> Take(Pending& timer) {
    std::function<void()> callback = std::move(timer.callback);
    timers_.PutBack(timer);
    return callback;
  }

  Process& process_;
  Pool<Pending> timers_;
};

void Host::SkipTime(io::Duration time) {
  clock_.SkipWall(time);
  for (const auto& process : processes_) {
    if (process->alive()) process->clock_->AgeLongTimers(time);
  }
}

// The blocking disk; each call has a cost in virtual time.
class Process::VirtualDisk final : public ProcessDisk {
 public:
  explicit VirtualDisk(Process& process)
      : ProcessDisk(
            process.host().files(),
            [&process](io::Duration cost) { return process.OnDiskCall(cost); },
            // No program has asked for the time.
            [&process] { return process.host().clock().WallNow(); }),
        process_(process) {}

  absl::StatusOr<std::unique_ptr<io::FileLock>> Lock(
      const std::string& path) override {
    auto held = ProcessDisk::Lock(path);
    if (absl::IsFailedPrecondition(held.status())) {
      process_.world().Took(Fault::kSecondProcess, process_.name());
    }
    return held;
  }

 private:
  Process& process_;
};

// Work runs inline at one instant. Its result is delivered when its disk calls
// would have finished.
class Process::VirtualWorkQueue final : public io::WorkQueue {
 public:
  explicit VirtualWorkQueue(Process& process) : process_(process) {}
  ~VirtualWorkQueue() override { *runner_ = false; }

  void Run(std::function<void()> work, std::function<void()> done) override {
    queue_.push_back({std::move(work), std::move(done)});
    if (!busy_) Next();
  }

 private:
  struct Item {
    std::function<void()> work;
    std::function<void()> done;
  };

  void Next() {
    busy_ = true;
    process_.Later(std::chrono::microseconds(process_.fate().Below(20)),
                   "work begins", [this, runner = runner_] {
                     if (*runner) Work();
                   });
  }

  void Work() {
    Item item = std::move(queue_.front());
    queue_.pop_front();
    process_.disk_cost_ = io::Duration::zero();
    item.work();
    process_.Later(process_.disk_cost_, "work ends",
                   [this, runner = runner_, done = std::move(item.done)] {
                     if (!*runner) return;
                     busy_ = false;
                     if (!queue_.empty()) GoOn();
                     if (!process_.ending_) done();
                   });
  }

  // A thread does not wait for the event loop, so the next work may begin
  // before the loop learns that the previous work is done.
  void GoOn() {
    if (process_.fate().Below(2) == 0) return Next();
    busy_ = true;
    Work();
  }

  Process& process_;
  bool busy_ = false;
  std::deque<Item> queue_;
  std::shared_ptr<bool> runner_ = std::make_shared<bool>(true);
};

Process::Process(Host& host, std::string name, uint64_t number)
    : host_(host),
      name_(std::move(name)),
      random_(host.world().NewRandom(
          absl::StrCat("process ", host.name(), " ", number))),
      fate_(host.world().NewRandom(
          absl::StrCat("fate ", host.name(), " ", number))),
      clock_(std::make_unique<VirtualClock>(*this)),
      disk_(std::make_unique<VirtualDisk>(*this)),
      network_(host.network().For(this)),
      coordination_(NewProcessCoordination(*this)),
      containers_(host.containers().For(*this)),
      runner_(std::make_shared<EventRunner>(*this)) {}

Process::~Process() = default;

void Process::Begin(ProgramFactory factory) {
  world().Note(name_, "starts", uint64_t{0});
  world().Span(name_, "runs", true);
  RunNow([this, factory = std::move(factory)] { program_ = factory(*this); });
}

void Process::Postpone(std::function<void()> callback) {
  if (!alive_) return;
  if (slow_loop_ > io::Duration::zero()) return RunLate(std::move(callback));
  Defer(std::move(callback));
}

void Process::Defer(std::function<void()> callback) {
  if (deferred_.empty()) world().Took(Fault::kPause, name_);
  deferred_.push_back(std::move(callback));
}

void Process::SetSlowLoop(io::Duration at_most) {
  slow_loop_ = at_most;
  // Its name may be another one's by now.
  if (alive_) world().Span(name_, "slow", at_most > io::Duration::zero());
  slowness_counted_ = false;
  if (slow_random_ == nullptr && at_most > io::Duration::zero()) {
    slow_random_ = world().NewRandom(absl::StrCat("slow loop ", name_));
  }
  while (slow_loop_ == io::Duration::zero() && !late_.empty()) RunFirstLate();
}

void Process::RunFirstLate() {
  std::function<void()> callback = std::move(late_.front());
  late_.pop_front();
  if (paused()) return Defer(std::move(callback));
  RunNow(std::move(callback));
}

void Process::RunLate(std::function<void()> callback) {
  if (!std::exchange(slowness_counted_, true)) {
    world().Took(Fault::kSlowLoop, name_);
  }
  const io::Duration late =
      slow_random_->Between(io::Duration::zero(), slow_loop_);
  last_late_ = std::max(last_late_, world().now() + late);
  if (last_late_ - world().now() > kLate) host_.NoteTrouble(last_late_);
  late_.push_back(std::move(callback));
  world().After(last_late_ - world().now(), "late", [this, runner = runner_] {
    // They may have run when the loop became fast again.
    if (!runner->over() && !late_.empty()) RunFirstLate();
  });
}

void Process::BeginTurn() {
  CHECK(!running_) << "a callback from inside another one of " << name_;
  running_ = true;
  ++turns_;
  if (host_.on_turn) host_.on_turn();
  running_process = this;
}

void Process::EndTurn() {
  running_process = nullptr;
  running_ = false;
  if (!ending_) return;
  if (ending_host_) {
    host_.LosePower();
  } else {
    End(*std::exchange(ending_, std::nullopt));
  }
}

uint64_t Process::Later(io::Duration delay, const char* kind,
                        std::function<void()>&& callback) {
  return world().After(delay, kind, std::move(callback), runner_);
}

void Process::Pause() {
  if (!alive_ || paused_) return;
  if (!host_.asleep()) Stop();
  paused_ = true;
  world().Span(name_, "paused", true);
}

void Process::Resume() {
  if (!paused_) return;
  paused_ = false;
  world().Span(name_, "paused", false);
  if (!host_.asleep()) Continue();
}

void Process::Continue() {
  if (!alive_) return;
  host_.NoteTrouble(world().now());
  if (world().now() - stopped_at_ >= kZombieAfter) {
    world().Took(Fault::kZombie, name_);
  }
  RunOverdue();
  while (alive_ && !paused() && !deferred_.empty()) {
    std::function<void()> callback = std::move(deferred_.front());
    deferred_.pop_front();
    RunNow(std::move(callback));
  }
}

// Timers that are created meanwhile wait for the next turn of the loop.
void Process::RunOverdue() {
  for (const uint64_t id : clock_->Overdue()) {
    if (!alive_ || paused()) return;
    RunNow([this, id] { clock_->Fire(id); });
  }
}

void Process::Kill() {
  if (alive_) world().Took(Fault::kKill, name_);
  Terminate();
}

void Process::Terminate() {
  Ended killed{9, "killed", true};
  if (running_) {
    if (!ending_) ending_ = killed;
  } else {
    End(killed);
  }
}

void Process::Vanish() {
  if (alive_) End({9, "power lost", true});
}

void Process::Exit(int code, absl::string_view message) {
  if (!alive_ || ending_) return;
  VLOG(1) << name_ << " exits with " << code << ": " << message;
  ending_ = Ended{code, std::string(message), false};
}

void Process::End(Ended ended) {
  if (!alive_) return;
  if (ended.killed || ended.message.empty()) {
    world().Note(name_, ended.killed ? "is killed" : "exits",
                 static_cast<uint64_t>(ended.code));
  } else {
    const std::string reason =
        ended.message.substr(0, ended.message.find_first_of("\t\n"));
    world().Note(name_, "exits", "",
                 absl::StrCat("with ", ended.code, " (", reason, ")"));
  }
  if (paused_) world().Span(name_, "paused", false);
  world().Span(name_, "slow", false);
  world().Span(name_, "runs", false);
  ended_ = ended;
  alive_ = false;
  paused_ = false;
  // The kernel closes what the process had open.
  runner_->End();
  program_.reset();
  deferred_.clear();
  late_.clear();
  clock_->Clear();
  if (on_ended) {
    auto callback = std::move(on_ended);
    callback(*ended_);
  }
}

void Process::DieAtDiskCall(uint64_t n, bool power) {
  dies_at_disk_call_ = n;
  dies_with_host_ = power;
}

absl::Status Process::OnDiskCall(io::Duration cost) {
  if (!alive_) return absl::UnavailableError("the process has ended");
  if (host_.disk_stall_ > io::Duration::zero() &&
      world().elapsed() + disk_cost_ < host_.disk_stall_until_) {
    world().Took(Fault::kDiskStall, host_.name());
    cost += host_.disk_stall_;
  }
  disk_cost_ += cost;
  if (disk_cost_ > kLate) host_.NoteTrouble(world().now() + disk_cost_);
  if (cost >= kSlowCall) {
    // Another work queue may be busy for longer.
    last_slow_call_ = std::max(last_slow_call_.value_or(io::Duration::zero()),
                               world().elapsed() + disk_cost_);
  }
  if (dies_at_disk_call_ == 0) return absl::OkStatus();
  if (dies_at_disk_call_ > 1) {
    --dies_at_disk_call_;
    return absl::OkStatus();
  }
  // It stays at 1: every later call fails as well.
  if (!ending_) {
    world().Took(Fault::kDiesAtDiskCall, name_);
    ending_ = Ended{9, "killed at a disk call", true};
    ending_host_ = dies_with_host_;
  }
  return absl::UnavailableError("the process is dying");
}

io::Clock& Process::clock() { return *clock_; }
io::Network& Process::network() { return *network_; }
io::Disk& Process::disk() { return *disk_; }
io::Coordination& Process::coordination() { return *coordination_; }
io::Containers& Process::containers() { return *containers_; }
std::unique_ptr<io::WorkQueue> Process::NewWorkQueue(absl::string_view) {
  return std::make_unique<VirtualWorkQueue>(*this);
}

}  // namespace quorate::sim
