#include "sim/cluster/stack/marathon_checks.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"

namespace quorate::sim::stack {
namespace {

// True unless the latest deployment that had to replace the instances of `app`
// was cut short. That one leaves instances of either version on purpose.
bool MustBeCurrent(const marathon::State& state, const std::string& app) {
  for (const auto& change : std::views::reverse(state.changes)) {
    const auto entry = change->specs.find(app);
    if (entry == change->specs.end() ||
        (entry->second.before && !entry->second.Restarts())) {
      continue;
    }
    const auto outcome = std::ranges::find(
        state.outcomes, change->version, &marathon::DeploymentOutcome::version);
    return outcome != state.outcomes.end() &&
           outcome->result == marathon::DeploymentOutcome::Result::kSucceeded;
  }
  return false;  // Marathon keeps only the latest changes.
}

std::string UnsettledTasks(const marathon::State& state,
                           const Instances& instances) {
  for (const auto& [app, workload] : state.workloads) {
    if (workload.deployment_id.empty()) continue;
    return absl::StrCat("the deployment of ", app, " has not ended");
  }
  if (!state.deployments.empty()) return "a deployment has not ended";
  for (const Instance* task : instances.Running()) {
    if (!task->app.starts_with('/')) continue;
    if (state.FindByTask(task->task_id()) == nullptr) {
      return absl::StrCat("the orphan task ", task->task_id(), " runs");
    }
    const marathon::RunSpecPtr spec = state.catalog.FindSpec(task->app);
    if (spec && task->command() != CommandOf(*spec) &&
        MustBeCurrent(state, task->app)) {
      return absl::StrCat("task ", task->task_id(), " still runs '",
                          task->command(), "' after the upgrade to '",
                          CommandOf(*spec), "'");
    }
  }
  for (const auto& [app, workload] : state.workloads) {
    const marathon::RunSpecPtr spec = state.catalog.FindSpec(app);
    const size_t wanted = spec ? spec->instances : 0;
    const size_t running = instances.Running(app).size();
    const size_t listed = workload.instances.all().size();
    if (running == wanted && listed == wanted) continue;
    return absl::StrCat(app, " should have ", wanted, " instances, but ",
                        running, " run and ", listed, " are listed");
  }
  return "";
}

}  // namespace

MarathonChecks::MarathonChecks(Testbed& bed)
    : bed_(bed),
      volumes_(bed.world, bed.cluster.checks().one_writer()),
      acknowledged_(bed.world),
      canaries_(bed.world),
      backends_(bed.world) {
  bed.instances.on_started = [this](const Instance& task) { OnStarted(task); };
  for (FrameworkHostNode* node : bed.marathon.instances()) {
    node->on_check = [this, node] { Check(*node); };
    Check(*node);
  }
}

MarathonChecks::~MarathonChecks() {
  bed_.instances.on_started = nullptr;
  if (haproxy_ != nullptr) haproxy_->on_change = nullptr;
  for (FrameworkHostNode* node : bed_.marathon.instances())
    node->on_check = nullptr;
}

void MarathonChecks::OnStarted(const Instance& task) {
  if (!task.app.starts_with('/')) return;
  if (!started_.insert(task.task_id()).second)
    bed_.world.Fail(
        absl::StrCat("task ", task.task_id(), " was started twice"));
  if (task.app.starts_with("/db/"))
    volumes_.OnStarted(task.instance_id(), *task.host, task.spec);
}

HaproxyNode& MarathonChecks::AddHaproxy() {
  std::vector<io::Endpoint> marathons;
  for (const FrameworkHostNode* node : bed_.marathon.instances())
    marathons.push_back(node->address());
  haproxy_ = &bed_.cluster.Add<HaproxyNode>("haproxy", marathons);
  haproxy_->on_change = [this] { backends_.Check(haproxy_->Servers()); };
  return *haproxy_;
}

void MarathonChecks::Check(FrameworkHostNode& node) {
  const uint64_t epoch = node.epoch();
  if (epoch == 0) return;
  const marathon::State& known = marathon::EngineOf(*node.leader()).state();
  if (haproxy_ != nullptr) backends_.Observe(known);
  if (epoch >= newest_epoch_) volumes_.Check(known);
  canaries_.Check(known);
  Term& term = terms_[node.name()];
  if (term.epoch == epoch) return term.decisions->Check();
  term = {epoch, std::make_unique<Decisions>(bed_.world, known, started_,
                                             requested_kills_)};
  if (epoch < newest_epoch_) return;
  newest_epoch_ = epoch;
  acknowledged_.Check(known);
}

const marathon::State* MarathonChecks::state() {
  FrameworkHostNode* const leader = bed_.marathon.Leader();
  if (leader == nullptr || leader->epoch() < newest_epoch_) return nullptr;
  return &marathon::EngineOf(*leader->leader()).state();
}

std::string MarathonChecks::Unsettled() {
  if (state() == nullptr) return "no instance leads";
  std::string reason = UnsettledTasks(*state(), bed_.instances);
  if (reason.empty()) reason = volumes_.Unsettled(*state());
  if (!reason.empty() || haproxy_ == nullptr) return reason;
  return Backends::Unsettled(*state(), haproxy_->Servers());
}

void MarathonChecks::AwaitSettled(io::Duration at_most) {
  const io::Instant deadline = bed_.world.now() + at_most;
  while (!bed_.world.failure() && !Unsettled().empty()) {
    if (bed_.world.now() >= deadline) {
      return bed_.world.FailStuck("Marathon does not settle: " + Unsettled());
    }
    bed_.world.RunFor(500ms);
  }
}

}  // namespace quorate::sim::stack
