// Many agents in one process, over real sockets: each finds the leader,
// registers, answers pings and comes back after a failover as mesos-agent
// does, with tasks that it only claims to run.
//
//   agents --master=10.0.0.1:5050,10.0.0.2:5050 --count=1000 --tasks=10
//
// On standard output, a line for each registration: seconds of CLOCK_BOOTTIME,
// "admitted" with the first one and "registered" with each later one, the
// agent's id, the epoch of the master. An id that was admitted is a fact that
// the registry must never forget. "stale" reports a master of an earlier epoch
// or of another cluster, "refused" one that wants the agent to shut down.
//
// An agent serializes its reregistration when it is admitted, so a failover
// costs it only its sockets. On SIGUSR1, the process parses all these messages,
// and prints "parsed" with the CPU seconds that this took, and their bytes.

#include <glog/logging.h>
#include <sys/resource.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/backoff.h"
#include "core/coordination/election/election.h"
#include "core/master/testing/fake_agent.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resources.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/common.h"
#include "prod/program.h"

namespace quorate::prod {
namespace {

using mesos::v1::MasterInfo;

constexpr io::Duration kMaxBackoff = std::chrono::minutes(1);
constexpr io::Duration kFlushInterval = std::chrono::milliseconds(20);
// Agents claim to listen on these ports, but nothing connects to them.
constexpr uint32_t kPortsPerIp = 60000;
constexpr char kFramework[] = "agents";

struct Options {
  std::string master;
  uint32_t count = 1;
  uint32_t first = 0;
  flags::Duration join_every = io::Duration::zero();
  uint32_t tasks = 0;
  bool report_tasks = false;
  std::string resources = "disk:1";
  flags::Duration backoff = std::chrono::seconds(1);
  flags::Duration redial_pause = io::Duration::zero();
  flags::Duration zk_session_timeout = std::chrono::seconds(10);

  void AddTo(flags::FlagSet* flags) {
    flags->Add(&master, "master", "As mesos-agent's.").Required();
    flags->Add(&count, "count", "Agents at the beginning.");
    flags->Add(&first, "first",
               "Number of the first one: those of several processes must not "
               "overlap.");
    flags->Add(&join_every, "join_every",
               "Another one each time; zero: none. The next one joins when "
               "the one before is registered.");
    flags->Add(&tasks, "tasks", "What each claims to run.");
    flags->Add(&report_tasks, "report_tasks",
               "Register again right after admission, so that the master "
               "learns of the tasks without a failover.");
    flags->Add(&resources, "resources",
               "What each offers beside what its tasks use.");
    flags->Add(&backoff, "registration_backoff_factor", "As mesos-agent's.");
    flags->Add(
        &redial_pause, "redial_pause",
        "The wait before a lost leader is dialed again. Attempts on a "
        "dead one cost no master anything, but take this machine's CPU.");
    flags->Add(&zk_session_timeout, "zk_session_timeout", "As mesos-agent's.");
  }
};

// The settings that all agents share.
struct Context {
  io::Environment& environment;
  const election::MasterLocation master;
  const io::Duration backoff;
  const io::Duration redial_pause;
  const Resources resources;
  const uint32_t tasks;
  const bool report_tasks;
  const Resources resources_of_task;  // Allocated.

  void Print(const char* what, const std::string& id, uint64_t epoch) const {
    const double now = std::chrono::duration<double>(
                           environment.clock().Now().time_since_epoch())
                           .count();
    absl::PrintF("%.6f %s %s %d\n", now, what, id, epoch);
  }
};

// The process's environment with other random numbers. Without them, all its
// detectors would choose the same master, and move at the same instant.
class OwnRandomness final : public io::Environment {
 public:
  OwnRandomness(io::Environment& base, io::Random& random)
      : base_(base), random_(random) {}

  io::Clock& clock() override { return base_.clock(); }
  io::Network& network() override { return base_.network(); }
  io::Disk& disk() override { return base_.disk(); }
  io::Random& random() override { return random_; }
  io::Coordination& coordination() override { return base_.coordination(); }
  io::Containers& containers() override { return base_.containers(); }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override {
    return base_.NewWorkQueue(name);
  }
  void Exit(int code, absl::string_view message) override {
    base_.Exit(code, message);
  }

 private:
  io::Environment& base_;
  io::Random& random_;
};

// Follows the leader, retries and rejects stale terms as mesos-agent does.
class FailoverAgent final : private master::testing::FakeAgent {
 public:
  // `context` must outlive the agent, and `number` must be unique.
  FailoverAgent(const Context& context, uint32_t number)
      : FakeAgent(context.environment, Address(number)),
        context_(context),
        random_(environment().random().Split(absl::StrCat("agent ", number))),
        backoff_(context.backoff, kMaxBackoff) {
    info.set_hostname(Address(number).ToString());
    context_.resources.ToProto(info.mutable_resources());
    Detect();
  }

  bool admitted() const { return !id().empty(); }
  const std::string& reregistration() const { return reregistration_; }

 private:
  // The range is reserved for documentation and is not routed.
  static io::Endpoint Address(uint32_t number) {
    return {absl::StrCat("192.0.2.", 1 + number / kPortsPerIp),
            static_cast<uint16_t>(1024 + number % kPortsPerIp)};
  }

  void Detect() {
    detector_ = election::NewDetector(
        detector_environment_, context_.master, term().cluster_id(),
        [this](const std::optional<MasterInfo>& leader) { OnLeader(leader); });
  }

  void OnLeader(const std::optional<MasterInfo>& leader) {
    if (!leader || (dialing() && leader->id() == dialed_)) return;
    dialed_ = leader->id();
    registered_ = false;
    register_.Cancel();
    address_ = {leader->address().ip(),
                static_cast<uint16_t>(leader->address().port())};
    Dial(address_, random_->Next());
  }

  void OnConnected() override {
    backoff_.Reset();
    RegisterAfter(random_->Between(io::Duration::zero(), backoff_.delay()));
  }

  void OnDisconnected(const absl::Status&) override {
    registered_ = false;
    register_.Cancel();
    silence_.Cancel();
    if (context_.redial_pause == io::Duration::zero()) return;
    // This is a callback of the dialer. A new leader cancels both timers.
    register_ = environment().clock().RunAfter(io::Duration::zero(), [this] {
      HangUp();
      register_ = environment().clock().RunAfter(
          context_.redial_pause, [this] { Dial(address_, random_->Next()); });
    });
  }

  void RegisterAfter(io::Duration delay) {
    register_ =
        environment().clock().RunAfter(delay, [this] { RegisterAndRetry(); });
  }

  void RegisterAndRetry() {
    registered_ = false;
    admitted() ? SendBytes(reregistration_) : Register();
    RegisterAfter(backoff_.NextWithJitter(*random_));
  }

  void OnRegistered(const std::string& assigned_id,
                    const wire::LeaderTerm& offered,
                    io::Duration ping_timeout) override {
    if (registered_) return;
    if (!Accepts(offered))
      return context_.Print("stale", id(), offered.epoch());
    const bool first = !admitted();
    FakeAgent::OnRegistered(assigned_id, offered, ping_timeout);
    if (first) {
      ListTasks();
      reregistration_ = MakeReregistration().SerializeAsString();
      listing = {};
    }
    registered_ = true;
    register_.Cancel();
    ping_timeout_ = ping_timeout;
    AwaitPing();
    context_.Print(first ? "admitted" : "registered", id(), offered.epoch());
    if (first && context_.report_tasks) RegisterAndRetry();
  }

  void OnPing(const wire::Ping& ping) override {
    if (!registered_ || !Accepts(ping.term())) return;
    AwaitPing();
    FakeAgent::OnPing(ping);
    if (ping.connected()) return;
    backoff_.Reset();
    RegisterAndRetry();
  }

  void OnCommand(const wire::AgentMessage& message) override {
    if (!message.has_shutdown_agent()) return;
    context_.Print("refused", id(), message.shutdown_agent().term().epoch());
  }

  void AwaitPing() {
    silence_ = environment().clock().RunAfter(ping_timeout_, [this] {
      HangUp();
      Detect();
    });
  }

  bool Accepts(const wire::LeaderTerm& offered) const {
    return !term().has_epoch() ||
           (offered.cluster_id() == term().cluster_id() &&
            std::make_pair(offered.generation(), offered.epoch()) >=
                std::make_pair(term().generation(), term().epoch()));
  }

  void ListTasks();

  const Context& context_;
  const std::unique_ptr<io::Random> random_;
  OwnRandomness detector_environment_{environment(), *random_};
  std::unique_ptr<election::Detector> detector_;
  std::string dialed_;    // The id of the master that was dialed last.
  io::Endpoint address_;  // Its address.
  std::string reregistration_;
  bool registered_ = false;
  Backoff backoff_;
  io::Timer register_;
  io::Duration ping_timeout_;
  io::Timer silence_;
};

void FailoverAgent::ListTasks() {
  if (context_.tasks == 0) return;
  mesos::v1::FrameworkInfo& framework = *listing.add_frameworks();
  framework.mutable_id()->set_value(kFramework);
  framework.set_user("nobody");
  framework.set_name(kFramework);
  framework.add_roles("*");
  framework.add_capabilities()->set_type(
      mesos::v1::FrameworkInfo::Capability::MULTI_ROLE);
  framework.set_checkpoint(true);
  // Longer than any measurement.
  framework.set_failover_timeout(86400);
  for (uint32_t i = 0; i < context_.tasks; ++i) {
    wire::AgentTask& task = *listing.add_tasks();
    mesos::v1::TaskInfo& claimed = *task.mutable_task_info();
    *task.mutable_framework_id() = framework.id();
    claimed.set_name("claimed");
    claimed.mutable_task_id()->set_value(absl::StrCat(id(), "-", i));
    claimed.mutable_agent_id()->set_value(id());
    claimed.mutable_command()->set_value("sleep 1000");
    context_.resources_of_task.ToProto(claimed.mutable_resources());
    task.set_state(mesos::v1::TASK_RUNNING);
    task.set_status_update_state(mesos::v1::TASK_RUNNING);
    mesos::v1::TaskStatus& status = *task.add_statuses();
    *status.mutable_task_id() = claimed.task_id();
    status.set_state(mesos::v1::TASK_RUNNING);
  }
}

// All agents of this process.
class AgentPool {
 public:
  // At most `most` agents may join.
  AgentPool(Context context, const Options& options, uint64_t most)
      : context_(std::move(context)),
        most_(most),
        first_(options.first),
        join_every_(options.join_every) {
    for (uint32_t i = 0; i < options.count; ++i) Add();
    if (join_every_ > io::Duration::zero()) JoinLater();
    Flush();
  }

  void MeasureParsing() const {
    size_t bytes = 0;
    const std::clock_t begin = std::clock();
    for (const auto& agent : agents_) {
      wire::AgentMessage message;
      CHECK(message.ParseFromString(agent->reregistration()));
      bytes += agent->reregistration().size();
    }
    const double ticks = static_cast<double>(std::clock() - begin);
    context_.Print("parsed", absl::StrCat(ticks / CLOCKS_PER_SEC), bytes);
  }

 private:
  void Add() {
    agents_.push_back(std::make_unique<FailoverAgent>(
        context_, first_ + static_cast<uint32_t>(agents_.size())));
  }

  void JoinLater() {
    join_ = context_.environment.clock().RunAfter(join_every_, [this] {
      if (agents_.size() >= most_) {
        LOG(ERROR) << "no more than " << most_ << " agents may join";
        return;
      }
      if (agents_.empty() || agents_.back()->admitted()) Add();
      JoinLater();
    });
  }

  void Flush() {
    std::fflush(stdout);
    flush_ = context_.environment.clock().RunAfter(kFlushInterval,
                                                   [this] { Flush(); });
  }

  const Context context_;
  const uint64_t most_;
  const uint32_t first_;
  const io::Duration join_every_;
  std::vector<std::unique_ptr<FailoverAgent>> agents_;
  io::Timer join_;
  io::Timer flush_;
};

// Two sockets for each agent are more than many systems allow at first.
// Raises the limit and returns the number of agents that it allows.
uint64_t AllowManySockets() {
  rlimit limit = {1 << 18, 1 << 18};
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
    PCHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    limit.rlim_cur = limit.rlim_max;
    PCHECK(setrlimit(RLIMIT_NOFILE, &limit) == 0);
  }
  constexpr uint64_t kOtherFiles = 64;
  return limit.rlim_cur < kOtherFiles ? 0 : (limit.rlim_cur - kOtherFiles) / 2;
}

void Main(int argc, char** argv) {
  Options options;
  flags::FlagSet flags({.name = "agents",
                        .summary = "many agents in one process",
                        .synopsis = "agents --master=HOSTS [flags]",
                        .version = "1.12.0"});
  options.AddTo(&flags);
  LoadFlags(argc, argv, &flags);
  auto master =
      options::ResolveMasters(options.master, options.zk_session_timeout);
  if (!master.ok()) FailUsage("agents", master.status().message());
  auto resources = Resources::ParseText(options.resources);
  if (!resources.ok()) FailUsage("agents", resources.status().message());
  Resources of_task = *Resources::ParseText("cpus:0.1;mem:32");
  for (uint32_t i = 0; i < options.tasks; ++i) *resources += of_task;
  of_task.Allocate("*");
  InitLogging("agents", {.logging_level = "ERROR"});
  const uint64_t most = AllowManySockets();
  if (options.count > most) {
    FailUsage("agents",
              absl::StrCat("this process may open files for ", most,
                           " agents only; start several, with --first"));
  }

  EventLoop loop;
  Environment environment(&loop, {});
  const AgentPool pool({.environment = environment,
                        .master = *std::move(master),
                        .backoff = options.backoff,
                        .redial_pause = options.redial_pause,
                        .resources = *std::move(resources),
                        .tasks = options.tasks,
                        .report_tasks = options.report_tasks,
                        .resources_of_task = std::move(of_task)},
                       options, most);
  loop.HandleSignals({SIGTERM, SIGINT, SIGUSR1}, [&](int signal) {
    if (signal == SIGUSR1) return pool.MeasureParsing();
    std::fflush(stdout);
    environment.Exit(io::kExitOk, "stopped by a signal");
  });
  environment.Run();
}

}  // namespace
}  // namespace quorate::prod

int main(int argc, char** argv) { quorate::prod::Main(argc, argv); }
