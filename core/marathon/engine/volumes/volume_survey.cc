#include "core/marathon/engine/volumes/volume_survey.h"

#include <glog/logging.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/agents/offer_demand.h"
#include "core/marathon/engine/volumes/volume_placement.h"
#include "core/protocol/volumes/channel.h"
#include "core/scheduler/call_queue.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kSearchInterval = std::chrono::seconds(2);
// An operator may have put a missing directory on any agent.
constexpr io::Duration kAskAgainAfter = std::chrono::minutes(2);
constexpr io::Duration kUsageLifetime = std::chrono::seconds(5);
constexpr io::Duration kUsageAnswerTime = std::chrono::seconds(2);
// A new leader's questions leave room for its launches and kills.
constexpr size_t kMaxOpenQuestions = 200;
constexpr int kMaxRepeats = 15;
constexpr size_t kMaxAwaitedShown = 5;
constexpr io::Duration kDiskPollInterval = std::chrono::minutes(1);
// A full disk refuses deployments, and its user retries once there is space.
constexpr io::Duration kFullDiskPollInterval = std::chrono::seconds(2);
constexpr int kFullDiskQuestions = 150;
constexpr uint64_t kNotableDiskPercent = 10;

}  // namespace

VolumeSurvey::VolumeSurvey(Context& context, scheduler::CallQueue& calls,
                           OfferDemand& demand, NamedVolumes& named)
    : context_(context), calls_(calls), demand_(demand), named_(named) {
  named.set_on_missing([this] { Search(); });
}

void VolumeSurvey::OnSubscribed() {
  named_.OnSubscribed();
  // No agent could answer while the master was away.
  mute_.clear();
  questions_.clear();
  OnAgentsChanged();
  next_poll_ =
      context_.clock.RunAfter(kDiskPollInterval, [this] { PollResidents(); });
  if (context_.state.unrecorded.searching) Search();
}

void VolumeSurvey::OnAgentsChanged() {
  std::set<std::string>& unheard = context_.state.unrecorded.unheard;
  unheard.clear();
  for (const auto& [id, known] : context_.state.agents.all()) {
    if (known.listed && !heard_in_term_.contains(id) && !mute_.contains(id))
      unheard.insert(unheard.end(), id);
  }
  std::erase_if(questions_, [&](const auto& each) {
    return !unheard.contains(each.first);
  });
  AskUnheard();
}

void VolumeSurvey::AskUnheard() {
  const bool was_asking = !questions_.empty();
  for (const std::string& id : context_.state.unrecorded.unheard) {
    if (questions_.size() == kMaxOpenQuestions) break;
    if (questions_.emplace(id, 1).second) calls_.Send(volumes::CallOf(id, {}));
  }
  if (!was_asking && !questions_.empty())
    next_question_ =
        context_.clock.RunAfter(kSearchInterval, [this] { RepeatQuestions(); });
  ReviveIfAllAreHeard();
}

// An agent whose disk fails cannot answer, and must not hold up all others.
void VolumeSurvey::RepeatQuestions() {
  std::erase_if(questions_, [this](const auto& each) {
    const auto& [id, times] = each;
    if (times < kMaxRepeats) return false;
    LOG(WARNING) << "agent " << id << " does not say which volumes it has";
    context_.state.unrecorded.unheard.erase(id);
    mute_.insert(id);
    return true;
  });
  for (auto& [id, times] : questions_) {
    ++times;
    calls_.Send(volumes::CallOf(id, {}));
  }
  if (!questions_.empty())
    next_question_ =
        context_.clock.RunAfter(kSearchInterval, [this] { RepeatQuestions(); });
  AskUnheard();
}

std::set<std::string> VolumeSurvey::RolesThatAwaitVolumes() const {
  std::set<std::string> roles;
  for (const auto& [id, workload] : context_.state.workloads) {
    if (workload.queue && !NamedVolumesOf(*workload.queue->spec, 1).empty())
      roles.insert(workload.queue->spec->role);
  }
  return roles;
}

void VolumeSurvey::ReviveIfAllAreHeard() {
  const bool has_heard_all = UnheardObstacle(context_.state).empty();
  if (std::exchange(has_heard_all_, has_heard_all) || !has_heard_all) return;
  for (const std::string& role : RolesThatAwaitVolumes()) demand_.Revive(role);
}

// NamedVolumes polls its own agents. Each report says if the disk is filling.
void VolumeSurvey::PollResidents() {
  std::set<std::string> agents;
  for (const auto& [id, each] : context_.state.reservations) {
    if (!each.away() && agents.insert(each.agent->id).second)
      calls_.Send(volumes::CallOf(each.agent->id, {}));
  }
  next_poll_ =
      context_.clock.RunAfter(kDiskPollInterval, [this] { PollResidents(); });
}

void VolumeSurvey::Search() {
  const std::set<std::string> before =
      std::exchange(missing_, named_.Missing());
  const io::Instant now = context_.clock.Now();
  if (!std::ranges::includes(before, missing_) || now >= forget_heard_at_) {
    heard_.clear();
    forget_heard_at_ = now + kAskAgainAfter;
  }
  calls_.Send(volumes::CallOf("", {}));
  if (context_.state.unrecorded.searching)
    next_search_ =
        context_.clock.RunAfter(kSearchInterval, [this] { Search(); });
}

void VolumeSurvey::OnReport(const std::string& id,
                            const volumes::Report& report) {
  if (report.agents().empty()) return;
  const volumes::Report::Agent& self = report.agents(0);
  const auto agent =
      std::make_shared<const Agent>(Agent{.id = id,
                                          .hostname = self.hostname(),
                                          .ip = self.ip(),
                                          .port = self.port()});
  named_.OnReport(agent, report);
  if (context_.state.unrecorded.searching) OnResidents(*agent, report);
  heard_.insert(id);
  heard_in_term_.insert(id);
  questions_.erase(id);
  if (context_.state.unrecorded.unheard.erase(id) > 0) AskUnheard();
  if (awaited_.erase(id) > 0) UpdateSearch();
  if (report.has_disk_bytes() &&
      measurements_[id].due + kDiskPollInterval <= context_.clock.Now())
    Measure(id);
  if (const auto it = measurements_.find(id); it != measurements_.end()) {
    Measurement& measurement = it->second;
    measurement.busy_until =
        report.measuring() ? measurement.due : io::Instant::min();
    measurement.bytes.clear();
    measurement.disk_bytes = report.disk_bytes();
    measurement.disk_percent_used = report.disk_percent_used();
    for (const auto& usage : report.usage())
      measurement.bytes[usage.id()] = usage.bytes();
    AwaitSpace(id, kFullDiskQuestions);
  }
}

// What an agent said before it fell silent refuses nothing forever.
void VolumeSurvey::AwaitSpace(const std::string& agent_id, int questions_left) {
  Measurement& measurement = measurements_.at(agent_id);
  if (questions_left == 0) measurement.disk_percent_used = 0;
  if (!HasFullDisk(agent_id)) return measurement.next_question.Cancel();
  measurement.next_question =
      context_.clock.RunAfter(kFullDiskPollInterval, [=, this] {
        calls_.Send(volumes::CallOf(agent_id, {}));
        AwaitSpace(agent_id, questions_left - 1);
      });
}

void VolumeSurvey::OnAgents(const volumes::Report& report) {
  awaited_.clear();
  for (const volumes::Report::Agent& agent : report.agents()) {
    if (heard_.contains(agent.id())) continue;
    awaited_[agent.id()] = agent.hostname();
    calls_.Send(volumes::CallOf(agent.id(), {}));
  }
  // A master with a new registry learns of its agents only as they register.
  if (!report.agents().empty()) UpdateSearch();
}

void VolumeSurvey::OnResidents(const Agent& agent,
                               const volumes::Report& report) {
  State& state = context_.state;
  for (const std::string& id : report.residents()) {
    if (!state.reservations.contains(id) &&
        state.unrecorded.residents.emplace(id, agent.hostname).second)
      context_.journal.SaveUnrecorded(id, agent.hostname);
  }
}

void VolumeSurvey::UpdateSearch() {
  std::vector<std::string>& shown = context_.state.unrecorded.awaited;
  shown.clear();
  for (const auto& [id, host] : awaited_) {
    if (shown.size() == kMaxAwaitedShown) break;
    shown.push_back(host.empty() ? id : host);
  }
  if (awaited_.empty()) EndSearch();
}

void VolumeSurvey::EndSearch() {
  if (!std::exchange(context_.state.unrecorded.searching, false)) return;
  LOG(INFO)
      << "the search for volumes that the restored backup lacks has ended";
  context_.journal.EndSearch();
  next_search_.Cancel();
  ReviveAll();
}

int VolumeSurvey::Disregard(const std::string& spec_id) {
  const std::vector<std::string> ids = UnrecordedOf(context_.state, spec_id);
  for (const std::string& id : ids) {
    context_.state.unrecorded.residents.erase(id);
    context_.journal.DeleteUnrecorded(id);
  }
  ReviveAll();
  return static_cast<int>(ids.size());
}

void VolumeSurvey::ReviveAll() {
  for (const auto& [id, workload] : context_.state.workloads) {
    if (workload.queue) demand_.Revive(workload.queue->spec->role);
  }
}

void VolumeSurvey::Measure(const std::string& agent_id) {
  const io::Instant now = context_.clock.Now();
  Measurement& measurement = measurements_[agent_id];
  if (agent_id.empty() || now < measurement.due) return;
  measurement.due = now + kUsageLifetime;
  measurement.busy_until = now + kUsageAnswerTime;
  volumes::Request request;
  request.set_measure(true);
  calls_.Send(volumes::CallOf(agent_id, request));
}

VolumeSurvey::Usage VolumeSurvey::UsageOf(const std::string& agent_id,
                                          const std::string& id) const {
  const auto it = measurements_.find(agent_id);
  if (it == measurements_.end()) return {};
  Usage usage{.measuring = context_.clock.Now() < it->second.busy_until};
  if (it->second.bytes.contains(id)) usage.bytes = it->second.bytes.at(id);
  if (usage.bytes > it->second.disk_bytes / 100 * kNotableDiskPercent)
    usage.fills_disk_percent = it->second.disk_percent_used;
  return usage;
}

bool VolumeSurvey::HasFullDisk(const std::string& agent_id) const {
  const auto it = measurements_.find(agent_id);
  return it != measurements_.end() && it->second.disk_percent_used == 100;
}

}  // namespace quorate::marathon
