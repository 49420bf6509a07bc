#include "core/agent/auth/intents.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/state/model.h"
#include "core/protocol/launch_spec/exec_request.h"

namespace quorate::agent {
namespace {

using auth::Action;
using mesos::v1::CommandInfo;
using mesos::v1::ContainerID;
using mesos::v1::ContainerInfo;
using mesos::v1::agent::Call;
using User = std::optional<std::string>;

constexpr absl::string_view kLogName = "/slave/log";

// The parts of a call about a container. The last two are set for launches.
struct Target {
  const ContainerID* id = nullptr;
  const CommandInfo* command = nullptr;
  const ContainerInfo* container = nullptr;
};

template <typename Launch>
Target LaunchTarget(const Launch& launch) {
  return {&launch.container_id(), &launch.command(), &launch.container()};
}

Target TargetOf(const Call& call) {
  switch (call.type()) {
    case Call::LAUNCH_CONTAINER:
      return LaunchTarget(call.launch_container());
    case Call::LAUNCH_NESTED_CONTAINER:
      return LaunchTarget(call.launch_nested_container());
    case Call::LAUNCH_NESTED_CONTAINER_SESSION:
      return LaunchTarget(call.launch_nested_container_session());
    case Call::WAIT_CONTAINER:
      return {&call.wait_container().container_id()};
    case Call::WAIT_NESTED_CONTAINER:
      return {&call.wait_nested_container().container_id()};
    case Call::KILL_CONTAINER:
      return {&call.kill_container().container_id()};
    case Call::KILL_NESTED_CONTAINER:
      return {&call.kill_nested_container().container_id()};
    case Call::REMOVE_CONTAINER:
      return {&call.remove_container().container_id()};
    case Call::REMOVE_NESTED_CONTAINER:
      return {&call.remove_nested_container().container_id()};
    case Call::ATTACH_CONTAINER_INPUT:
      return {&call.attach_container_input().container_id()};
    case Call::ATTACH_CONTAINER_OUTPUT:
      return {&call.attach_container_output().container_id()};
    default:
      return {};
  }
}

std::string FlatId(const ContainerID& id) {
  return id.has_parent() ? absl::StrCat(FlatId(id.parent()), ".", id.value())
                         : id.value();
}

const std::string& RootOf(const ContainerID& id) {
  return id.has_parent() ? RootOf(id.parent()) : id.value();
}

// Visits the executors that have ended too, because their sandboxes remain.
template <typename Visit>
void ForEachExecutor(const Workload& workload, const Visit& visit) {
  const auto visit_all = [&visit](const Framework& framework) {
    for (const auto& [id, one] : framework.executors) visit(*one);
    for (const auto& one : framework.completed) visit(*one);
  };
  for (const auto& [id, one] : workload.frameworks()) visit_all(*one);
  for (const auto& one : workload.completed()) visit_all(*one);
}

const Executor* OwnerOf(const Workload& workload, const ContainerID& id) {
  const Executor* owner = nullptr;
  ForEachExecutor(workload, [&](const Executor& executor) {
    if (executor.run->container_id == RootOf(id)) owner = &executor;
  });
  return owner;
}

User Named(const std::string& user) {
  return user.empty() ? User() : User(user);
}

bool IsWithin(absl::string_view path, absl::string_view directory) {
  return absl::StartsWith(path, directory) &&
         (path.size() == directory.size() || path[directory.size()] == '/');
}

// A path never leaves the directory that its beginning names (see files.h).
// "latest" may be any run of its executor, so all of them count.
auth::Needs FileNeeds(const Workload& workload, absl::string_view path) {
  if (IsWithin(path, kLogName)) return {{Action::kAccessLog}};
  auth::Needs needs;
  ForEachExecutor(workload, [&](const Executor& executor) {
    const absl::string_view sandbox = executor.sandbox;
    const absl::string_view runs = sandbox.substr(0, sandbox.rfind('/'));
    if (IsWithin(path, sandbox) ||
        IsWithin(path, absl::StrCat(runs, "/latest")) ||
        IsWithin(path,
                 absl::StrCat("/frameworks/", executor.run->framework_id,
                              "/executors/", executor.id(), "/runs/latest"))) {
      needs.push_back({Action::kAccessSandbox, Named(executor.user)});
    }
  });
  // A sandbox that the agent has forgotten may be any user's.
  if (needs.empty())
    needs.push_back({Action::kAccessSandbox, auth::kEveryObject});
  return needs;
}

// A nested container may have another user than its executor. Both count.
auth::Needs ContainerNeeds(const Inventory& inventory, Action action,
                           const Target& target) {
  const Executor* owner = OwnerOf(inventory.workload, *target.id);
  const User outer = owner == nullptr ? User() : Named(owner->user);
  const bool launches = target.command != nullptr;
  User inner = Named(
      inventory.user_of(FlatId(launches ? target.id->parent() : *target.id)));
  if (!inner) inner = outer;
  auth::Needs needs = {{action, outer}, {action, inner}};
  if (launches) {
    const User wanted = Named(target.command->user());
    needs.push_back({action == Action::kLaunchSessionUnderParent
                         ? Action::kLaunchSessionAsUser
                         : Action::kLaunchNestedAsUser,
                     wanted ? wanted : inner});
    const auto& words = target.command->arguments();
    const auto request = launch_spec::DecodeExec({words.begin(), words.end()});
    // The image decides which ids a name has, so any of its users may be root.
    if (request.ok() && !request->user.empty())
      needs.push_back({Action::kLaunchSessionAsUser, "root"});
  }
  return needs;
}

bool HasImage(const ContainerInfo& container) {
  return container.has_docker() || container.mesos().has_image();
}

// Whether the ContainerInfo asks for nothing but a terminal.
bool IsPlain(ContainerInfo container) {
  if (container.type() == ContainerInfo::MESOS) container.clear_type();
  container.clear_tty_info();
  if (container.mesos().ByteSizeLong() == 0) container.clear_mesos();
  return container.ByteSizeLong() == 0;
}

bool IsBuiltIn(const Executor& executor) {
  return executor.generated ||
         executor.info.type() == mesos::v1::ExecutorInfo::DEFAULT;
}

// The nested API applies this rule only below built-in executors.
std::string LaunchObjection(const Executor& executor, const Call& call,
                            const Target& target) {
  if (target.container == nullptr || IsBuiltIn(executor) ||
      call.type() == Call::LAUNCH_NESTED_CONTAINER_SESSION) {
    return "";
  }
  // Without an image of its own, it would see the host's file system.
  if (IsPlain(*target.container) && !HasImage(executor.info.container())) {
    return "";
  }
  const std::string wanted = target.container->SerializePartialAsString();
  for (const auto& [id, task] : executor.tasks) {
    if (task.info.has_container() &&
        task.info.container().SerializePartialAsString() == wanted) {
      return "";
    }
  }
  return "Not authorized: with authentication on, 'container' must be that of "
         "one of the executor's tasks";
}

// A user, a URI or a reference to a secret could reach beyond the task.
bool NamesOnlyAProgram(const CommandInfo& command) {
  return !command.has_user() && command.uris().empty() &&
         std::ranges::all_of(
             command.environment().variables(), [](const auto& variable) {
               return variable.name() == "TERM" && !variable.has_secret();
             });
}

}  // namespace

auth::Intent OperatorIntent(const Inventory& inventory, const CallRule& rule,
                            const Call& call) {
  auth::Intent intent{.action = Call::Type_Name(call.type()),
                      .changes = rule.changes};
  if (call.has_set_logging_level()) {
    intent.details["level"] = absl::StrCat(call.set_logging_level().level());
  }
  if (!rule.action) return intent;
  if (const Target target = TargetOf(call); target.id != nullptr) {
    intent.object = FlatId(*target.id);
    if (const Executor* owner = OwnerOf(inventory.workload, *target.id)) {
      intent.details["framework_id"] = owner->run->framework_id;
      intent.details["executor_id"] = owner->run->executor_id;
    }
    intent.needs = ContainerNeeds(inventory, *rule.action, target);
  } else if (rule.action == Action::kAccessSandbox) {
    intent.object = call.type() == Call::LIST_FILES ? call.list_files().path()
                                                    : call.read_file().path();
    intent.needs = FileNeeds(inventory.workload, intent.object);
  } else if (rule.action == Action::kGetEndpoint) {
    intent.needs = {{*rule.action, "/metrics/snapshot"}};
  } else {
    intent.needs = {{*rule.action}};
  }
  return intent;
}

std::string ContainerObjection(const Inventory& inventory, const Call& call) {
  const Target target = TargetOf(call);
  if (target.container == nullptr) return "";
  const Executor* owner = OwnerOf(inventory.workload, *target.id);
  return owner == nullptr ? "" : LaunchObjection(*owner, call, target);
}

std::string ExecutorObjection(const Inventory& inventory,
                              const auth::ExecutorClaims& claims,
                              const Call& call, bool network_only) {
  const Target target = TargetOf(call);
  if (target.id == nullptr || RootOf(*target.id) != claims.container_id) {
    return "Not authorized: an executor's token is valid only for calls about "
           "its own containers";
  }
  const Executor* executor =
      inventory.workload.FindExecutor(claims.framework_id, claims.executor_id);
  if (executor == nullptr ||
      executor->run->container_id != claims.container_id) {
    return "Not authorized: the executor of this token has ended";
  }
  if (network_only && !IsBuiltIn(*executor)) {
    return "Not authorized: only a built-in executor may run a program of the "
           "host";
  }
  return LaunchObjection(*executor, call, target);
}

bool TicketCovers(const auth::Ticket& ticket, const Call& call) {
  using Purpose = auth::Ticket::Purpose;
  const Target target = TargetOf(call);
  const bool enters = ticket.purpose == Purpose::kExec &&
                      target.id != nullptr && target.id->has_parent() &&
                      FlatId(target.id->parent()) == ticket.container;
  switch (call.type()) {
    case Call::GET_HEALTH:  // Shows a new ticket, to prolong a session.
      return true;
    case Call::GET_TASKS:  // Tells the reader of a log when to stop.
      return ticket.purpose == Purpose::kLogs;
    case Call::LAUNCH_NESTED_CONTAINER_SESSION:
      return enters && NamesOnlyAProgram(*target.command);
    case Call::ATTACH_CONTAINER_INPUT:
    case Call::WAIT_CONTAINER:
      return enters;
    default:
      return false;
  }
}

}  // namespace quorate::agent
