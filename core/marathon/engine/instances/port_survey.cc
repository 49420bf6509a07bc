#include "core/marathon/engine/instances/port_survey.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace quorate::marathon {
namespace {

constexpr io::Duration kTimeToBeSteady = std::chrono::minutes(1);
constexpr io::Instant kSteadyFromStart = io::Instant::min();
// An agent also answers with an error when the process has just exited.
constexpr int kErrorsOfHiddenSockets = 3;

// The instances whose ports are the standard: those of the active configuration
// once that has proven itself, and until then those of its predecessor.
std::vector<const Instance*> StandardInstances(const Workload& workload) {
  const std::vector<PortRecord>& records = workload.service_record.ports;
  const ConfigId active = workload.active->config;
  const bool is_on_trial = (workload.service_record.unproven ||
                            (workload.verifying && workload.replacing)) &&
                           (records.empty() || records.back().config != active);
  std::map<ConfigId, std::vector<const Instance*>> by_config;
  for (const auto& [id, each] : workload.instances.all()) {
    if (each.open_ports && each.PassesChecks() && !each.awaits_readiness)
      by_config[each.spec->config].push_back(&each);
  }
  if (is_on_trial) by_config.erase(active);
  if (by_config.empty()) return {};
  return by_config.contains(active) ? by_config.at(active)
                                    : by_config.rbegin()->second;
}

}  // namespace

std::unique_ptr<Inquiry> NewSocketInquiry(
    Inquiries& inquiries, const Instance& instance,
    std::function<void(const volumes::Answer&)> on_answer) {
  volumes::Question question;
  question.set_sockets_of(instance.tasks.front().id);
  return std::make_unique<Inquiry>(
      inquiries, instance.agent->id, std::move(question),
      Inquiry::Options{.on_answer = std::move(on_answer)});
}

const PortRecord* FindPortRecord(const Workload& workload, ConfigId config) {
  const std::vector<PortRecord>& records = workload.service_record.ports;
  const auto found = std::ranges::find(records, config, &PortRecord::config);
  return found == records.end() ? nullptr : &*found;
}

const PortSurvey::Process& PortSurvey::Of(const Instance& instance) const {
  static const auto* const kNothing = new Process;
  const Task& task = instance.tasks.front();
  const auto found = processes_.find(task.id);
  return found != processes_.end() && task.process.is_up() &&
                 found->second.restarts == task.process.restarts
             ? found->second
             : *kNothing;
}

PortSurvey::Process& PortSurvey::Present(const Instance& instance) {
  const Task& task = instance.tasks.front();
  Process& process = processes_[task.id];
  if (process.restarts != task.process.restarts)
    process = {.restarts = task.process.restarts};
  return process;
}

void PortSurvey::Ask(const Instance& instance, io::Duration interval) {
  const Task& task = instance.tasks.front();
  if (instance.condition() != Condition::kRunning || !task.process.is_up() ||
      instance.decommissioned || !instance.confirmed)
    return;
  Process& process = Present(instance);
  if (!process.inquiry)
    process.inquiry =
        NewSocketInquiry(inquiries_, instance,
                         std::bind_front(&PortSurvey::OnAnswer, this, task.id));
  const std::optional<io::Instant> earlier = process.inquiry->asked_at();
  // The instances of a service thus come to share one timer.
  process.inquiry->Poll(interval * 3 / 4);
  if (!process.unanswered_since && process.inquiry->asked_at() != earlier)
    process.unanswered_since = process.inquiry->asked_at();
}

void PortSurvey::OnAnswer(const std::string& task_id,
                          const volumes::Answer& answer) {
  Instance* instance = context_.state.FindByTask(task_id);
  if (instance == nullptr) return;
  Take(*instance, answer);
  const auto on_news = on_news_;
  on_news(context_.state.WorkloadOf(*instance));
}

void PortSurvey::Take(Instance& instance, const volumes::Answer& answer) {
  const auto& ports = answer.sockets().listening();
  // An instance that is being stopped may have closed its ports already.
  if (!instance.tasks.front().process.is_up() ||
      (instance.decommissioned && ports.empty()))
    return;
  Process& process = Present(instance);
  if (!answer.has_sockets() &&
      (process.sockets == InstanceObservation::kListed ||
       (answer.has_error() && ++process.errors < kErrorsOfHiddenSockets)))
    return;
  process.unanswered_since.reset();
  process.has_lasted = !instance.awaits_readiness;
  process.image_has_check = answer.sockets().image_has_health_check();
  process.sockets = answer.has_sockets() ? InstanceObservation::kListed
                                         : InstanceObservation::kHidden;
  if (!answer.has_sockets()) return;
  const PortSet& open = instance.open_ports.emplace(ports.begin(), ports.end());
  const PortRecord* known = FindPortRecord(context_.state.WorkloadOf(instance),
                                           instance.spec->config);
  const bool is_starting =
      known == nullptr || instance.awaits_readiness || instance.awaits_ports;
  if (known != nullptr) {
    if (ever_.config != known->config) ever_ = *known;
    ever_.steady.insert(known->steady.begin(), known->steady.end());
  }
  std::erase_if(process.steady_from, [&](const auto& each) {
    if (open.contains(each.first)) return false;
    ever_.steady.erase(each.first);
    return true;
  });
  for (const int port : open)
    process.steady_from.try_emplace(
        port, is_starting || ever_.steady.contains(port)
                  ? kSteadyFromStart
                  : context_.clock.Now() + kTimeToBeSteady);
}

std::optional<PortRecord> PortSurvey::Summarize(
    const Workload& workload) const {
  const std::vector<const Instance*> instances = StandardInstances(workload);
  if (instances.empty()) return std::nullopt;
  const RunSpec& spec = *instances.front()->spec;
  const AskedPorts asked = AskedPortsOf(spec);
  PortRecord record{spec.config, *instances.front()->open_ports};
  record.steady = record.open;
  for (const Instance* each : instances) {
    record.open = PortsAmong(std::move(record.open), *each->open_ports);
    const Process& process = Of(*each);
    for (const auto& [port, time] : process.steady_from) {
      if (!process.inquiry || time > process.inquiry->asked_at())
        record.steady.erase(port);
      if ((port >= kFirstEphemeralPort && !asked.declared.contains(port)) ||
          (time != kSteadyFromStart &&
           IsInSparseRange(port, asked.declared, *each->open_ports)))
        record.open.erase(port);
    }
  }
  // A port that only the primary has must not become the standard when the
  // standbys have been stopped.
  if (const PortRecord* known = FindPortRecord(workload, record.config);
      known != nullptr &&
      std::ssize(instances) <
          std::min(spec.instances, workload.active->instances))
    record.open = PortsAmong(std::move(record.open), known->open);
  record.steady = PortsAmong(std::move(record.steady), record.open);
  record.declared = PortsAmong(record.open, asked.declared);
  for (const auto& [route, port] : asked.routes) {
    if (record.open.contains(port)) record.routes[route] = port;
  }
  return record;
}

void PortSurvey::Update(Workload& workload) {
  std::erase_if(processes_, [this](const auto& each) {
    return context_.state.FindByTask(each.first) == nullptr;
  });
  for (const auto& [id, each] : workload.instances.all()) {
    if (each.open_ports && Of(each).sockets != InstanceObservation::kListed)
      workload.instances.Find(id)->open_ports.reset();
  }
  std::optional<PortRecord> record = Summarize(workload);
  std::vector<PortRecord>& records = workload.service_record.ports;
  if (!record || (!records.empty() && records.back() == *record)) return;
  std::erase_if(
      records, [&](const auto& each) { return each.config == record->config; });
  if (records.size() >= kMaxPortRecords) records.erase(records.begin());
  records.push_back(*std::move(record));
  context_.Save(workload);
}

}  // namespace quorate::marathon
