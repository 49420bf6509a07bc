// Another team fills the agents with jobs, and then deploys a large app. They
// compete for disk, of which they leave the shop enough.
//
// * The app starts among a stream of short runs, none of which is stopped.
// * Long runs give way to it: only preemptible ones, and no more than it needs.
//   They succeed later, although they have no retries.

#include <set>
#include <utility>

#include "absl/strings/substitute.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

constexpr char kLargeApp[] = "/pay/large";
constexpr int kRunsPerAgent = 4;
constexpr int kDiskOfRun = 850;

class BatchWork final : public Feature {
 public:
  using Feature::Feature;

  std::vector<Operation> Operations() override {
    return {{"large-task", [this](io::Random& random) { RunStream(random); }},
            {"preempt", [this](io::Random&) { RunPreemption(); }}};
  }

  void OnEnded(const Instance& instance) override {
    if (!jobs_.contains(instance.app) || !instance.wait_status) return;
    (instance.wait_status == 0 ? succeeded_ : stopped_).insert(instance.app);
    if (!instance.app.starts_with("pay-preemptible") && !is_deleting_ &&
        Breaks("only preemptible runs give way", Path().Program(*instance.host),
               instance.started, instance.wait_status != 0))
      Fail(instance.app, " is stopped, but is not preemptible");
  }

  void EndFaults() override {
    for (int attempt = 0; !DeleteAll() && attempt < 10; ++attempt)
      stack_.world.RunFor(20s);
  }

 private:
  int64_t slots() const {
    return kRunsPerAgent * std::ssize(stack_.product.cluster.agents());
  }

  void RunStream(io::Random& random) {
    const io::Instant began = now();
    if (!DeleteAll()) return;
    for (int i = 0; i < 2 * slots(); ++i) {
      AddJob("short",
             absl::Substitute(R"("schedule":"R//PT5S","command":"sleep $0")",
                              6 + random.Below(8000) / 1000.0));
    }
    stack_.world.RunFor(10s);
    const bool runs = StartApp(kRunsPerAgent * kDiskOfRun, 60s);
    if (BreaksRoom(began, !runs))
      return Fail("a large app starves behind small jobs");
    CheckStopped(began, 0);
    DeleteAll();
  }

  void RunPreemption() {
    const io::Instant began = now();
    if (!DeleteAll()) return;
    for (int i = 0; i < slots() - 2; ++i)
      AddJob("preemptible", R"("command":"sleep 40","preemptible":true)");
    stack_.world.RunFor(2s);
    for (int i = 0; i < 2; ++i) AddJob("fixed", R"("command":"sleep 40")");
    stack_.world.RunFor(5s);
    const bool runs = StartApp(2 * kDiskOfRun, 20s);
    const bool all_succeed = stack_.world.RunUntil(
        [&] { return succeeded_.size() == jobs_.size(); }, 100s);
    if (BreaksRoom(began, !runs))
      return Fail("preemptible jobs keep a service down");
    CheckStopped(began, 2);
    if (BreaksRoom(began, !all_succeed))
      Fail("a preempted run does not run again");
    DeleteAll();
  }

  // The jobs are sized to fill all agents.
  bool BreaksRoom(io::Instant since, bool has_failed) {
    return Breaks(
        "a large app gets room",
        Path::Command().Chronos().Relays().Agents().Clocks().Unless(
            HasChronosSeenJump(), "as in cron, runs in the future pause a job"),
        since, has_failed);
  }

  // Whether a Chronos has read a clock that was wrong by more than a drift.
  bool HasChronosSeenJump() const {
    return std::ranges::any_of(
        stack_.product.chronos.instances(), [this](const Node* node) {
          const FaultCounts& faults = stack_.world.faults_of(node->name());
          return faults.of(Fault::kClockJump) + faults.of(Fault::kClockOffset) >
                 0;
        });
  }

  void CheckStopped(io::Instant since, size_t needed) {
    if (!BreaksRoom(since, stopped_.size() != needed)) return;
    Fail(stopped_.size(), " runs were preempted where the fewest is ", needed);
  }

  // Returns whether the request has succeeded, or its object does not exist.
  bool Send(const http::Request& request) {
    Terminal& mesos = stack_.mesos;
    const std::string login = std::exchange(mesos.login, LoginOf("bob"));
    const absl::Status status =
        (request.target.starts_with("/v2") ? mesos.Marathon(request)
                                           : mesos.Chronos(request))
            .status();
    mesos.login = login;
    if (!status.ok())
      stack_.transcript.Add(request.target, ": ", status.message());
    return status.ok() || absl::IsNotFound(status);
  }

  void AddJob(const char* kind, absl::string_view fields) {
    if (has_failed_) return;
    const std::string name = absl::StrCat("pay-", kind, ++last_job_);
    jobs_.insert(name);
    has_failed_ = !Send(
        {.method = "POST",
         .target = "/v1/scheduler/iso8601",
         .body = absl::Substitute(
             R"({"name":"$0","runAsUser":"pay","retries":0,"disk":$1,$2})",
             name, kDiskOfRun, fields)});
  }

  bool StartApp(int disk, io::Duration limit) {
    stack_.transcript.Add(kLargeApp, " is deployed among ", jobs_.size(),
                          " jobs");
    has_app_ = true;
    return Send(
               {.method = "PUT",
                .target = absl::StrCat("/v2/apps", kLargeApp, "?force=true"),
                .body = absl::Substitute(
                    R"({"user":"pay","cpus":0.1,"disk":$0,"cmd":"sleep 1000000"})",
                    disk)}) &&
           stack_.world.RunUntil(
               [&] { return !stack_.instances.Running(kLargeApp).empty(); },
               limit);
  }

  bool DeleteAll() {
    if (jobs_.empty() && !has_app_) return true;
    is_deleting_ = true;
    has_app_ =
        has_app_ &&
        !Send({.method = "DELETE",
               .target = absl::StrCat("/v2/apps", kLargeApp, "?force=true")});
    while (!jobs_.empty() &&
           Send({.method = "DELETE",
                 .target = "/v1/scheduler/job/" + *jobs_.begin()})) {
      jobs_.erase(jobs_.begin());
    }
    stack_.world.RunFor(10s);
    stopped_.clear();
    succeeded_.clear();
    has_failed_ = false;
    is_deleting_ = !jobs_.empty();
    return jobs_.empty() && !has_app_;
  }

  // What may exist.
  std::set<std::string> jobs_;
  bool has_app_ = false;

  bool has_failed_ = false;  // A job of this operation could not be posted.
  bool is_deleting_ = false;
  int last_job_ = 0;
  std::multiset<std::string> stopped_;
  std::multiset<std::string> succeeded_;
};

}  // namespace

std::unique_ptr<Feature> NewBatchWork(Stack& stack) {
  return std::make_unique<BatchWork>(stack);
}

}  // namespace quorate::sim::stack
