#include "core/master/ui/snapshot.h"

#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/master/allocator/scalar_vector.h"
#include "core/master/state/context.h"
#include "core/master/state/events.h"
#include "core/master/ui/views.h"
#include "core/resources/attributes.h"

namespace quorate::master::ui {
namespace {

using allocator::ScalarVector;
using enum Column::Kind;

constexpr double kUnknown = std::numeric_limits<double>::infinity();

// clang-format off
constexpr Column kAgentColumns[] = {
    {"hostname", kText}, {"id", kId}, {"address", kText}, {"state", kText},
    {"attributes", kText}, {"version", kId}, {"since", kNumber},
    {"tasks", kNumber},
    {"cpus", kNumber}, {"mem", kNumber}, {"disk", kNumber}, {"gpus", kNumber},
    {"cpus_used", kNumber}, {"mem_used", kNumber}, {"disk_used", kNumber},
    {"gpus_used", kNumber},
    {"cpus_offered", kNumber}, {"mem_offered", kNumber},
    {"disk_offered", kNumber}, {"gpus_offered", kNumber},
};
constexpr Column kFrameworkColumns[] = {
    {"id", kId}, {"name", kText}, {"state", kText}, {"roles", kText},
    {"user", kText}, {"webui_url", kId}, {"since", kNumber},
    {"tasks", kNumber}, {"offers", kNumber}, {"share", kNumber},
    {"cpus", kNumber}, {"mem", kNumber}, {"disk", kNumber}, {"gpus", kNumber},
};
constexpr Column kTaskColumns[] = {
    {"framework_id", kId}, {"user", kId}, {"id", kId}, {"name", kText},
    {"framework", kText}, {"agent_id", kId}, {"hostname", kText},
    {"role", kText}, {"state", kText}, {"phase", kId}, {"health", kId},
    {"message", kId}, {"started", kNumber}, {"updated", kNumber},
    {"cpus", kNumber}, {"mem", kNumber}, {"disk", kNumber}, {"gpus", kNumber},
};
constexpr Column kOfferColumns[] = {
    {"framework_id", kId}, {"id", kId}, {"framework", kText},
    {"agent_id", kId}, {"hostname", kText}, {"role", kText},
    {"cpus", kNumber}, {"mem", kNumber}, {"disk", kNumber}, {"gpus", kNumber},
};
// clang-format on

void AddAmounts(const ScalarVector& amounts, Table& table) {
  for (const absl::string_view name : kResourceNames) {
    table.Number(static_cast<double>(amounts.Get(name)) / 1000);
  }
}

absl::string_view PhaseOf(mesos::v1::TaskState state) {
  if (state == mesos::v1::TASK_UNREACHABLE) return "unreachable";
  return IsTerminal(state) ? "ended" : "active";
}

absl::string_view HealthOf(const mesos::v1::TaskStatus& status) {
  if (!status.has_healthy()) return "";
  return status.healthy() ? "healthy" : "unhealthy";
}

}  // namespace

Snapshot::Snapshot()
    : agents(kAgentColumns),
      frameworks(kFrameworkColumns),
      tasks(kTaskColumns),
      offers(kOfferColumns) {}

class SnapshotBuilder::Core {
 public:
  Core(const Context& context, const Snapshot* previous)
      : context_(context), cluster_(context.cluster) {
    if (previous != nullptr) {
      snapshot_->agents.ReserveLike(previous->agents);
      snapshot_->tasks.ReserveLike(previous->tasks);
    }
    for (const auto& [id, framework] : cluster_.frameworks()) {
      framework_ids_.push_back(id);
    }
    for (const auto& framework : cluster_.completed_frameworks()) {
      framework_ids_.push_back(framework->id);
    }
  }

  bool Step() {
    budget_ = kRowsPerStep;
    while (budget_ > 0 && phase_ != kDone) {
      if (Advance()) phase_ = static_cast<Phase>(phase_ + 1);
    }
    return phase_ == kDone;
  }

  std::shared_ptr<const Snapshot> Take() { return std::move(snapshot_); }

 private:
  enum Phase {
    kAgents,
    kRecovering,
    kUnreachable,
    kGone,
    kOffers,
    kTasks,
    kDone
  };

  // Returns true when the current phase is complete.
  bool Advance() {
    const registry::RegistryState& registry = context_.registry->state();
    switch (phase_) {
      case kAgents:
        return Scan(cluster_.agents(),
                    [&](const auto&, const auto& agent) { AddAgent(*agent); });
      case kRecovering:
        return Scan(cluster_.recovered_agents(), [&](auto& id, auto& agent) {
          AddAbsentAgent(id, agent.info.hostname(), "recovering", kUnknown);
        });
      case kUnreachable:
        return ScanRemoved(registry.unreachable(), "unreachable");
      case kGone:
        return ScanRemoved(registry.gone(), "gone");
      case kOffers:
        return Scan(cluster_.offers(),
                    [&](const auto&, const Offer& offer) { AddOffer(offer); });
      default:
        return ScanFramework();
    }
  }

  // Visits the entries after `cursor_`, until the budget is used up. Returns
  // true at the end of the map.
  template <typename Map, typename Visit>
  bool Scan(const Map& map, const Visit& visit) {
    auto it = cursor_ ? map.upper_bound(*cursor_) : map.begin();
    while (it != map.end()) {
      visit(it->first, it->second);
      if (--budget_ <= 0) {
        cursor_ = it->first;
        return false;
      }
      ++it;
    }
    cursor_.reset();
    return true;
  }

  template <typename Map>
  bool ScanRemoved(const Map& map, absl::string_view state) {
    return Scan(map, [&](const std::string& id, const auto& time) {
      AddAbsentAgent(id, JoinedAddressOf(context_, id), state,
                     io::ToUnixSeconds(ToWallTime(time)));
    });
  }

  // Ended tasks come first, so that a task that ends between two steps is not
  // listed twice. Their number is bounded by the master's flags.
  bool ScanFramework() {
    if (next_framework_ == framework_ids_.size()) return true;
    const Framework* framework =
        FindAnyFramework(cluster_, framework_ids_[next_framework_]);
    if (framework != nullptr) {
      const auto add = [&](const Task& task) { AddTask(task, *framework); };
      if (!cursor_) {
        for (const Task& task : framework->completed_tasks) add(task);
        for (const Task& task : framework->unreachable_tasks) add(task);
        budget_ -= static_cast<int>(framework->completed_tasks.size() +
                                    framework->unreachable_tasks.size());
      }
      if (!Scan(framework->tasks,
                [&](const auto&, const Task& task) { add(task); })) {
        return false;
      }
      AddFramework(*framework);
    }
    cursor_.reset();
    --budget_;
    ++next_framework_;
    return false;
  }

  void AddAgent(const Agent& agent) {
    size_t tasks = 0;
    for (const auto& [framework_id, ids] : agent.tasks) tasks += ids.size();
    for (const auto& [framework_id, executors] : agent.executors) {
      for (const auto& [id, executor] : executors) {
        used_[framework_id] += ScalarVector(executor.resources);
      }
    }
    const ScalarVector total(agent.total);
    total_ += total;
    Table& table = snapshot_->agents;
    table.Text(agent.info.hostname()).Text(agent.id);
    table.Text(agent.address.ToString()).Text(StateOf(agent));
    table.Text(AttributesToText(agent.info.attributes())).Text(agent.version);
    table.Number(io::ToUnixSeconds(agent.registered_time));
    table.Number(static_cast<double>(tasks));
    AddAmounts(total, table);
    AddAmounts(ScalarVector(agent.used), table);
    AddAmounts(ScalarVector(agent.offered), table);
  }

  void AddAbsentAgent(absl::string_view id, absl::string_view hostname,
                      absl::string_view state, double since) {
    Table& table = snapshot_->agents;
    table.Text(hostname).Text(id).Text("").Text(state).Text("").Text("");
    table.Number(since).Number(0);
    for (int i = 0; i < 3; ++i) AddAmounts({}, table);
  }

  void AddOffer(const Offer& offer) {
    Table& table = snapshot_->offers;
    table.Text(offer.framework_id).Text(offer.id);
    table.Text(cluster_.FindFramework(offer.framework_id)->info.name());
    table.Text(offer.agent_id).Text(HostnameOf(cluster_, offer.agent_id));
    AddAmounts(ScalarVector(offer.resources), table.Text(offer.role));
  }

  void AddTask(const Task& task, const Framework& framework) {
    task.info.Unpack(&unpacked_);
    const mesos::v1::Task& info = unpacked_;
    const auto& statuses = info.statuses();
    const mesos::v1::TaskStatus& last =
        statuses.empty() ? mesos::v1::TaskStatus::default_instance()
                         : *statuses.rbegin();
    const absl::string_view phase = PhaseOf(info.state());
    const bool active = phase == "active";
    Table& table = snapshot_->tasks;
    table.Text(framework.id).Text(info.user()).Text(task.id());
    table.Text(info.name()).Text(framework.info.name());
    table.Text(task.agent_id()).Text(HostnameOf(cluster_, task.agent_id()));
    table.Text(task.role).Text(mesos::v1::TaskState_Name(info.state()));
    table.Text(phase).Text(active ? HealthOf(last) : "");
    table.Text(active ? absl::string_view() : last.message());
    table.Number(statuses.empty() ? kUnknown : statuses[0].timestamp());
    table.Number(statuses.empty() ? kUnknown : last.timestamp());
    const ScalarVector amounts(task.resources);
    AddAmounts(amounts, table);
    if (active) used_[framework.id] += amounts;
  }

  void AddFramework(const Framework& framework) {
    const ScalarVector& used = used_[framework.id];
    Table& table = snapshot_->frameworks;
    table.Text(framework.id).Text(framework.info.name());
    table.Text(StateOf(cluster_, framework));
    table.Text(absl::StrJoin(framework.roles(), ", "));
    table.Text(framework.info.user()).Text(framework.info.webui_url());
    table.Number(SinceOf(framework).value_or(kUnknown));
    table.Number(static_cast<double>(framework.tasks.size()));
    table.Number(static_cast<double>(framework.offers.size()));
    AddAmounts(used, table.Number(used.DominantShare(total_)));
  }

  const Context& context_;
  const Cluster& cluster_;
  std::shared_ptr<Snapshot> snapshot_ = std::make_shared<Snapshot>();

  mesos::v1::Task unpacked_;  // Reused, to save allocations.
  Phase phase_ = kAgents;
  std::optional<std::string> cursor_;  // The last key visited in this scan.
  std::vector<std::string> framework_ids_;
  size_t next_framework_ = 0;
  int budget_ = 0;

  ScalarVector total_;
  std::map<std::string, ScalarVector> used_;  // By framework.
};

SnapshotBuilder::SnapshotBuilder(const Context& context,
                                 const Snapshot* previous)
    : core_(std::make_unique<Core>(context, previous)) {}
SnapshotBuilder::~SnapshotBuilder() = default;

bool SnapshotBuilder::Step() { return core_->Step(); }
std::shared_ptr<const Snapshot> SnapshotBuilder::Take() {
  return core_->Take();
}

}  // namespace quorate::master::ui
