#include "core/master/host_operations/marathon_poll.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/master/host_operations/guards.h"
#include "core/master/state/events.h"
#include "core/master/state/spare.h"
#include "core/protocol/client/tasks.h"
#include "core/protocol/wire/evacuation.h"

namespace quorate::master {
namespace {

constexpr io::Duration kAskInterval = std::chrono::milliseconds(250);
constexpr io::Duration kAskTimeout = std::chrono::seconds(2);
constexpr io::Duration kReportLifetime = std::chrono::seconds(3);

wire::EvacuationRequest RequestFor(const HostOperation& operation) {
  wire::EvacuationRequest request;
  request.set_operation(
      absl::StrCat(operation.number(), "@", operation.started_ns()));
  if (operation.request().has_principal())
    request.set_principal(operation.request().principal());
  *request.mutable_agent_ids() = operation.agent_ids();
  *request.mutable_apps() = operation.apps();
  request.set_retires(Retires(operation.request()));
  if (operation.request().has_host()) {
    request.set_host_name(operation.request().host());
    request.set_host_ip(operation.host_ip());
  }
  return request;
}

}  // namespace

bool AnswersEvacuations(const Framework& framework) {
  return std::ranges::any_of(
      framework.info.labels().labels(),
      [](const auto& label) { return label.key() == wire::kEvacuation; });
}

std::set<std::string> AllMarathons(const Cluster& cluster) {
  std::set<std::string> ids;
  for (const auto& [id, framework] : cluster.frameworks()) {
    if (IsSpare(cluster, *framework)) continue;
    const auto& tasks = framework->tasks;
    if (AnswersEvacuations(*framework) ||
        framework->info.name() == "marathon" ||
        (!tasks.empty() &&
         client::ParseTaskId(tasks.begin()->first).is_service())) {
      ids.insert(id);
    }
  }
  return ids;
}

absl::StatusOr<MarathonPoll::Reports> MarathonPoll::Ask(
    const HostOperation& operation, Action action,
    const std::set<std::string>& framework_ids) {
  const io::Instant now = context_.clock().Now();
  Reports reports;
  for (const std::string& id : framework_ids) {
    Framework& framework = *context_.cluster.FindFramework(id);
    const std::string name = absl::StrCat("Marathon (framework ", id, ")");
    if (!AnswersEvacuations(framework)) {
      return absl::UnimplementedError(
          absl::StrCat(name,
                       " is not Quorate's own, so the masters cannot direct "
                       "it; use 'mesos drain'"));
    }
    Exchange& exchange = exchanges_[id];
    const io::Duration pause =
        exchange.answered >= exchange.asked ? kAskInterval : kAskTimeout;
    if (framework.connected() &&
        (!exchange.asked || now - *exchange.asked >= pause)) {
      wire::EvacuationRequest request = RequestFor(operation);
      request.set_poll(id_);
      request.set_action(action);
      exchange.asked = now;
      SendMessage(framework, "", wire::kEvacuation,
                  request.SerializeAsString());
    }
    if (exchange.answered && now - *exchange.answered < kReportLifetime) {
      reports.by_framework[id] = exchange.report;
    } else {
      reports.silent = name;
    }
  }
  return reports;
}

bool MarathonPoll::OnReport(const std::string& framework_id,
                            const wire::EvacuationReport& report) {
  const auto exchange = exchanges_.find(framework_id);
  if (report.poll() != id_ || exchange == exchanges_.end()) return false;
  exchange->second.answered = context_.clock().Now();
  exchange->second.report = report;
  return true;
}

}  // namespace quorate::master
