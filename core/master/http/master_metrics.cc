#include "core/master/http/master_metrics.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/master/offers/role_views.h"
#include "core/protocol/monitoring/help.h"
#include "core/protocol/monitoring/monitoring.h"

namespace quorate::master {
namespace {

using metrics::Kind;
using Emit = metrics::Metrics::Emit;

struct Named {
  const char* name;
  const char* help;
};

// Below "master/". Other components increment them by name.
constexpr Named kCounters[] = {
    {"dropped_messages",
     "Messages from agents that were unexpected or came before registration."},
    {"invalid_framework_to_executor_messages",
     "Messages for an executor whose agent was unknown or disconnected."},
    {"invalid_status_update_acknowledgements",
     "Acknowledgements for an agent that was unknown or disconnected."},
    {"invalid_status_updates",
     "Status updates for an unknown framework or without a valid UUID."},
    {"messages_authenticate", "Authentication attempts of v0 schedulers."},
    {"messages_deactivate_framework", "Notices of v0 schedulers that abort."},
    {"messages_decline_offers", "DECLINE calls."},
    {"messages_executor_to_framework", "Messages from executors."},
    {"messages_exited_executor", "Reports that an executor has exited."},
    {"messages_framework_to_executor", "MESSAGE calls."},
    {"messages_kill_task", "KILL calls."},
    {"messages_launch_tasks", "ACCEPT calls."},
    {"messages_operation_status_update_acknowledgement",
     "ACKNOWLEDGE_OPERATION_STATUS calls."},
    {"messages_reconcile_operations", "RECONCILE_OPERATIONS calls."},
    {"messages_reconcile_tasks", "RECONCILE calls."},
    {"messages_register_framework", "SUBSCRIBE calls without a framework ID."},
    {"messages_register_slave", "Registration attempts of new agents."},
    {"messages_reregister_framework", "SUBSCRIBE calls with a framework ID."},
    {"messages_reregister_slave", "Registration attempts of known agents."},
    {"messages_resource_request", "REQUEST calls."},
    {"messages_revive_offers", "REVIVE calls."},
    {"messages_status_update", "Task status updates from agents."},
    {"messages_status_update_acknowledgement", "ACKNOWLEDGE calls."},
    {"messages_suppress_offers", "SUPPRESS calls."},
    {"messages_unregister_framework", "TEARDOWN calls of schedulers."},
    {"messages_unregister_slave", "Notices of agents that are shutting down."},
    {"messages_update_slave",
     "Registrations that changed the resources of a registered agent."},
    {"recovery_slave_removals",
     "Agents marked unreachable because they did not register again after a "
     "failover."},
    {"slave_registrations", "Agents that have registered for the first time."},
    {"slave_removals", "Agents removed, for any reason."},
    {"slave_removals/reason_registered",
     "Agents removed because a new one registered at their address."},
    {"slave_removals/reason_unhealthy",
     "Agents removed because they stopped answering."},
    {"slave_removals/reason_unregistered",
     "Agents removed because they shut down."},
    {"slave_reregistrations", "Agents that have registered again."},
    {"slave_unreachable_canceled",
     "Agents that answered again while waiting to be marked unreachable."},
    {"slave_unreachable_completed", "Agents marked unreachable."},
    {"slave_unreachable_scheduled", "Agents due to be marked unreachable."},
    {"tasks_dropped", "Tasks that ended as TASK_DROPPED."},
    {"tasks_error", "Tasks that ended as TASK_ERROR."},
    {"tasks_failed", "Tasks that ended as TASK_FAILED."},
    {"tasks_finished", "Tasks that ended as TASK_FINISHED."},
    {"tasks_gone", "Tasks that ended as TASK_GONE."},
    {"tasks_gone_by_operator", "Tasks that ended as TASK_GONE_BY_OPERATOR."},
    {"tasks_killed", "Tasks that ended as TASK_KILLED."},
    {"tasks_lost", "Tasks that ended as TASK_LOST."},
    {"valid_framework_to_executor_messages", "Messages sent on to executors."},
    {"valid_status_update_acknowledgements",
     "Acknowledgements sent on to agents."},
    {"valid_status_updates", "Status updates that were accepted."},
};

// Metrics that other components register without a description.
constexpr Named kDescriptions[] = {
    {"master/recovery_slaves_withheld",
     "Agents that did not return after a failover and are kept because of "
     "--recovery_agent_removal_limit."},
};

// The sums that the gauges share, from one pass for each snapshot.
struct Census {
  double connected_agents = 0;
  double active_agents = 0;
  double connected_frameworks = 0;
  double active_frameworks = 0;
  std::array<double, mesos::v1::TaskState_ARRAYSIZE> tasks{};
  Quantities total;
  Quantities used;
  Quantities offered;
  std::map<std::string, RoleView> roles;
};

double Amount(const Quantities& quantities, const std::string& name) {
  const auto found = quantities.find(name);
  return found == quantities.end() ? 0
                                   : static_cast<double>(found->second) / 1000;
}

Census TakeCensus(const Context& context) {
  Census census;
  for (const auto& [id, agent] : context.cluster.agents()) {
    census.connected_agents += agent->connected();
    census.active_agents += agent->connected() && !agent->deactivated;
    agent->total.VisitScalars(
        [&census](const std::string& name, const std::string&, int64_t millis) {
          census.total[name] += millis;
        });
  }
  for (const auto& [id, framework] : context.cluster.frameworks()) {
    census.connected_frameworks += framework->connected();
    census.active_frameworks += framework->active();
    for (size_t state = 0; state < census.tasks.size(); ++state) {
      census.tasks[state] += framework->task_counts[state];
    }
    census.tasks[mesos::v1::TASK_UNREACHABLE] +=
        static_cast<double>(framework->unreachable_tasks.size());
  }
  if (context.registry != nullptr) census.roles = ViewRoles(context);
  for (const auto& [name, role] : census.roles) {
    for (const auto& [resource, millis] : role.allocated) {
      census.used[resource] += millis;
    }
    for (const auto& [resource, millis] : role.offered) {
      census.offered[resource] += millis;
    }
  }
  return census;
}

class Gauges {
 public:
  explicit Gauges(Context& context) : context_(context) {
    context.metrics.BeforeSnapshot(
        [&context, census = census_] { *census = TakeCensus(context); });
  }

  void AddMembers() {
    const Cluster& cluster = context_.cluster;
    const auto agents = [&cluster] {
      return static_cast<double>(cluster.agents().size());
    };
    Add("slaves_connected", "Registered agents that are connected.",
        [](const Census& c) { return c.connected_agents; });
    Add("slaves_disconnected", "Registered agents that are disconnected.",
        [agents](const Census& c) { return agents() - c.connected_agents; });
    Add("slaves_active", "Agents that are connected and not deactivated.",
        [](const Census& c) { return c.active_agents; });
    Add("slaves_inactive", "Agents that are disconnected or deactivated.",
        [agents](const Census& c) { return agents() - c.active_agents; });
    Add("slaves_unreachable", "Agents that the registry lists as unreachable.",
        [&context = context_](const Census&) -> double {
          if (context.registry == nullptr) return 0;
          return static_cast<double>(
              context.registry->state().unreachable().size());
        });
    const auto frameworks = [&cluster] {
      return static_cast<double>(cluster.frameworks().size());
    };
    Add("frameworks_connected", "Frameworks that are subscribed.",
        [](const Census& c) { return c.connected_frameworks; });
    Add("frameworks_active",
        "Frameworks that are subscribed and have not aborted.",
        [](const Census& c) { return c.active_frameworks; });
    Add("frameworks_disconnected",
        "Frameworks that are within their failover timeout.",
        [frameworks](const Census& c) {
          return frameworks() - c.connected_frameworks;
        });
    Add("frameworks_inactive",
        "Frameworks that are disconnected or have aborted.",
        [frameworks](const Census& c) {
          return frameworks() - c.active_frameworks;
        });
    Add("outstanding_offers", "Offers that frameworks hold.",
        [&cluster](const Census&) {
          return static_cast<double>(cluster.offers().size());
        });
  }

  void AddTasks(mesos::v1::TaskState state) {
    const std::string& name = mesos::v1::TaskState_Name(state);
    Add(absl::StrCat("tasks", absl::AsciiStrToLower(name.substr(4))),
        absl::StrCat("Tasks that are in ", name, "."),
        [state](const Census& c) { return c.tasks[state]; });
  }

  void AddResource(const std::string& name, absl::string_view what) {
    Add(name + "_total", absl::StrCat(what, " of all registered agents."),
        [name](const Census& c) { return Amount(c.total, name); });
    Add(name + "_used", absl::StrCat(what, " of tasks and executors."),
        [name](const Census& c) { return Amount(c.used, name); });
    Add(name + "_percent", "Used divided by total, between 0 and 1.",
        [name](const Census& c) {
          const double total = Amount(c.total, name);
          return total > 0 ? Amount(c.used, name) / total : 0;
        });
    for (const char* suffix : {"total", "used", "percent"}) {
      Add(absl::StrCat(name, "_revocable_", suffix),
          "Always 0: there are no revocable resources.",
          [](const Census&) { return 0.0; });
    }
  }

  void AddAllocation() {
    AddFamily("resources/{resource}/total", "The sum over all agents.",
              [](const Census& c, const Emit& emit) {
                for (const std::string& name : ResourceNames(c)) {
                  emit({name}, Amount(c.total, name));
                }
              });
    AddFamily("resources/{resource}/offered_or_allocated",
              "The sum over all tasks, executors and offers.",
              [](const Census& c, const Emit& emit) {
                for (const std::string& name : ResourceNames(c)) {
                  emit({name}, Amount(c.used, name) + Amount(c.offered, name));
                }
              });
    AddFamily("roles/{role}/shares/dominant",
              "The role's largest share of any resource, offers included, "
              "divided by its weight.",
              [](const Census& c, const Emit& emit) {
                for (const auto& [name, role] : c.roles) {
                  if (role.frameworks.empty()) continue;
                  emit({name}, DominantShare(c, role) / role.weight);
                }
              });
  }

  void AddConsumption() {
    AddFamily("quota/roles/{role}/resources/{resource}/consumed",
              "What counts against the role's quota: its allocations and "
              "reservations, with those of the roles below it.",
              [](const Census& c, const Emit& emit) {
                for (const auto& [name, role] : c.roles) {
                  for (const auto& [resource, millis] : role.consumed) {
                    emit({name, resource}, Amount(role.consumed, resource));
                  }
                }
              });
  }

  void AddQuotas() {
    using Quota = registry::Registry::Quota;
    const auto add = [this](const char* name, const char* help, auto visit) {
      AddFamily(
          absl::StrCat("quota/roles/{role}/resources/{resource}/", name), help,
          [&context = context_, visit](const Census& c, const Emit& emit) {
            if (context.registry == nullptr) return;
            for (const auto& entry : context.registry->state().quotas()) {
              for (const auto& [resource, millis] :
                   visit(entry.second, c.roles.at(entry.first))) {
                emit({entry.first, resource},
                     static_cast<double>(millis) / 1000);
              }
            }
          });
    };
    add("guarantee", "The role's guarantee.",
        [](const Quota& quota, const RoleView&) {
          return ToQuantities(quota.guarantees());
        });
    add("limit", "The role's limit.", [](const Quota& quota, const RoleView&) {
      return ToQuantities(quota.limits());
    });
    add("offered_or_allocated",
        "What counts against the role's quota, plus its offers.",
        [](const Quota& quota, const RoleView& role) {
          Quantities held = ToQuantities(quota.guarantees());
          held.merge(ToQuantities(quota.limits()));
          for (auto& [resource, millis] : held) {
            millis = ToMillis(Amount(role.consumed, resource) +
                              Amount(role.offered, resource));
          }
          return held;
        });
  }

 private:
  static std::set<std::string> ResourceNames(const Census& census) {
    std::set<std::string> names = {"cpus", "disk", "mem"};
    for (const auto& [name, millis] : census.total) names.insert(name);
    return names;
  }

  static double DominantShare(const Census& census, const RoleView& role) {
    double share = 0;
    for (const auto& [name, millis] : census.total) {
      share = std::max(
          share, (Amount(role.allocated, name) + Amount(role.offered, name)) /
                     Amount(census.total, name));
    }
    return share;
  }

  void Add(absl::string_view name, absl::string_view help,
           std::function<double(const Census&)> gauge) {
    context_.metrics.AddGauge(absl::StrCat("master/", name), help,
                              [census = census_, gauge = std::move(gauge)] {
                                return gauge(*census);
                              });
  }

  void AddFamily(absl::string_view name, absl::string_view help,
                 std::function<void(const Census&, const Emit&)> collect) {
    context_.metrics.AddFamily(
        absl::StrCat("allocator/mesos/", name), Kind::kGauge, help,
        [census = census_, collect = std::move(collect)](const Emit& emit) {
          collect(*census, emit);
        });
  }

  Context& context_;
  const std::shared_ptr<Census> census_ = std::make_shared<Census>();
};

}  // namespace

void RegisterMetrics(Context& context, std::function<bool()> leads) {
  metrics::Metrics& metrics = context.metrics;
  for (const auto& [name, help] : kCounters) {
    metrics.AddCounter(absl::StrCat("master/", name), help);
  }
  // Exporters read these names, from the time when Mesos shut such agents down.
  for (const std::string stage : {"scheduled", "canceled", "completed"}) {
    const std::string source = "master/slave_unreachable_" + stage;
    metrics.AddFamily(
        "master/slave_shutdowns_" + stage, Kind::kCounter,
        "The former name of " + source + ".",
        [&counter = metrics.AddCounter(source)](const Emit& emit) {
          emit({}, static_cast<double>(counter.value()));
        });
  }
  for (const auto& [name, help] : kDescriptions) metrics.Describe(name, help);
  for (const auto& [name, help] : monitoring::kReplicaHelp) {
    metrics.Describe(name, help);
  }
  metrics.AddGauge("master/elected", "1 on the leader, otherwise 0.",
                   [leads = std::move(leads)] { return leads() ? 1 : 0; });
  metrics.AddGauge(
      "master/uptime_secs", "Time since the process started.", [&context] {
        return std::chrono::duration<double>(context.clock().WallNow() -
                                             context.start_time)
            .count();
      });
  monitoring::AddSystemMetrics(context.options.system, metrics);
  Gauges gauges(context);
  gauges.AddMembers();
  for (const auto state : {mesos::v1::TASK_STAGING, mesos::v1::TASK_STARTING,
                           mesos::v1::TASK_RUNNING, mesos::v1::TASK_KILLING,
                           mesos::v1::TASK_UNREACHABLE}) {
    gauges.AddTasks(state);
  }
  gauges.AddResource("cpus", "CPUs");
  gauges.AddResource("gpus", "GPUs");
  gauges.AddResource("mem", "Memory in MiB");
  gauges.AddResource("disk", "Disk space in MiB");
  gauges.AddAllocation();
  gauges.AddConsumption();
  gauges.AddQuotas();
}

}  // namespace quorate::master
