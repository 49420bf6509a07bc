#include "core/master/offers/room_keeper.h"

#include <glog/logging.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/budget/decoded_size.h"
#include "core/master/allocator/quota_book.h"
#include "core/master/state/agent_attributes.h"
#include "core/master/state/events.h"
#include "core/protocol/api/task_state.h"
#include "core/protocol/volumes/mount.h"
#include "core/protocol/wire/room.h"

namespace quorate::master {
namespace {

using RoomCapability = mesos::v1::FrameworkInfo::Capability;

constexpr io::Duration kRoomTick = std::chrono::seconds(1);
constexpr io::Duration kSurveyPause = std::chrono::seconds(3);
// It covers a restart, and the back-off after the first twenty crashes.
constexpr io::Duration kVacancyTime = std::chrono::seconds(20);
// A tick begins no further survey after this many agents and tasks.
constexpr size_t kWorkPerTick = 20'000;
constexpr size_t kWorkPerCandidate = 10;
constexpr size_t kCandidatesPerAnswer = 100;

bool IsBatch(const Framework& framework) {
  return std::ranges::any_of(
      framework.info.labels().labels(),
      [](const auto& label) { return label.key() == wire::kBatchFramework; });
}

std::vector<std::string> VolumesUsedBy(const Task& task) {
  mesos::v1::Task record;
  task.info.Unpack(&record);
  std::vector<std::string> names;
  for (const mesos::v1::Volume& volume : record.container().volumes()) {
    const std::optional<volumes::Mount> mount = volumes::MountOf(volume);
    if (mount && mount->copy.empty()) names.push_back(mount->name);
  }
  return names;
}

RoomSize RequestedSize(const wire::RoomRequest& request) {
  const auto millis = [](double amount) {
    return amount > 0 ? ToMillis(std::min(amount, Resources::kMaxScalar)) : 0;
  };
  return {{millis(request.cpus()), millis(request.mem()),
           millis(request.disk()), millis(request.gpus())}};
}

bool Holds(const Waiter& waiter, const RoomPlan& plan) {
  return waiter.hold && waiter.hold->agent_id == plan.agent->id;
}

void DescribeCandidate(const Context& context, const RoomPlan& plan,
                       const Framework& framework, const std::string& role,
                       mesos::v1::Offer& offer) {
  const Agent& agent = *plan.agent;
  offer.mutable_id()->set_value("");
  offer.mutable_framework_id()->set_value(framework.id);
  offer.mutable_agent_id()->set_value(agent.id);
  offer.set_hostname(agent.info.hostname());
  offer.mutable_allocation_info()->set_role(role);
  FillAttributes(context, agent.id, agent.info, offer.mutable_attributes());
  if (agent.info.has_domain()) *offer.mutable_domain() = agent.info.domain();
  if (agent.unavailability)
    *offer.mutable_unavailability() = *agent.unavailability;
  plan.room.ToProto(offer.mutable_resources(),
                    framework.Has(RoomCapability::RESERVATION_REFINEMENT)
                        ? Resources::Form::kRefined
                        : Resources::Form::kClassic);
}

// Proposes the next best plans. The held agent is always among them, so that
// the framework checks it again.
void Propose(const Context& context, std::vector<RoomPlan> plans,
             const Framework& framework, Waiter& waiter,
             wire::RoomAdvice::Answer& answer) {
  std::ranges::stable_sort(plans, {}, [&](const RoomPlan& plan) {
    return std::tuple(plan.collects, plan.victims.size(), !Holds(waiter, plan),
                      plan.cost);
  });
  if (waiter.refused >= plans.size()) waiter.refused = 0;
  waiter.proposed.clear();
  for (size_t i = 0; i < plans.size(); ++i) {
    const bool is_held = Holds(waiter, plans[i]);
    if (is_held ||
        (i >= waiter.refused && i < waiter.refused + kCandidatesPerAnswer)) {
      DescribeCandidate(context, plans[i], framework, waiter.need.role,
                        *answer.add_candidates());
      waiter.proposed[plans[i].agent->id] = plans[i].victims.size();
    }
    if (is_held) break;
  }
}

// What is being done for the waiter, or could be. May be empty.
std::string DescribeRemedy(const Waiter& waiter, const RoomPlan* held,
                           bool met_outlasting) {
  if (held != nullptr && held->ending.empty()) return "";
  if (held != nullptr && !held->collects) {
    return "preemptible jobs are giving way";
  }
  if (held == nullptr && !met_outlasting) return "";
  return absl::StrCat(
      held != nullptr ? absl::StrCat("room is being collected ",
                                     held->awaits_quota
                                         ? "within the quota"
                                         : "on " + held->agent->info.hostname(),
                                     " as jobs end")
                      : "the jobs in its way have not ended",
      waiter.need.may_preempt
          ? "; jobs with 'preemptible' would give way at once"
          : "");
}

}  // namespace

RoomKeeper::RoomKeeper(Context& context, Offers& offers)
    : context_(context), offers_(offers) {
  context_.cluster.AddObserver(this);
}

RoomKeeper::~RoomKeeper() { context_.cluster.RemoveObserver(this); }

// The advice reaches the batch frameworks before the offer of the task's
// resources, which is made in a later turn of the event loop.
void RoomKeeper::OnTaskUpdated(const Task& task) {
  const auto is_run = [this](const Waiter* waiter) {
    return batch_.contains(waiter->framework_id);
  };
  if (line_.empty() || !api::IsTerminal(task.info.state()) ||
      batch_.contains(task.framework_id()) ||
      std::ranges::none_of(line_, is_run))
    return;
  const std::vector<std::string> names = VolumesUsedBy(task);
  if (names.empty()) return;
  for (const std::string& name : names) {
    vacancies_[{task.agent_id(), name}] = {
        next_number_++, context_.clock().Now() + kVacancyTime};
  }
  Refresh();
  SendAdvice(/*polls=*/false);
}

void RoomKeeper::OnTaskAdded(const Task& task) {
  if (vacancies_.empty() || batch_.contains(task.framework_id())) return;
  for (const std::string& name : VolumesUsedBy(task))
    vacancies_.erase({task.agent_id(), name});
}

bool RoomKeeper::OnReport(const Framework& framework, const std::string& data) {
  wire::RoomReport report;
  if (data.size() > wire::kMaxRoomReportBytes ||
      !CheckDecodedSize(data, *report.GetDescriptor(),
                        8 * wire::kMaxRoomReportBytes)
           .ok() ||
      !report.ParseFromString(data) ||
      report.requests_size() > wire::kMaxRoomRequests) {
    return false;
  }
  Client& client = clients_[framework.id];
  client.reported_at = context_.clock().Now();
  auto before = std::exchange(client.waiters, {});
  std::map<std::string, RoomNeed> collecting;  // By id.
  for (const auto& [id, waiter] : before) {
    if (waiter.hold && !waiter.hold->is_urgent) collecting[id] = waiter.need;
  }
  const std::vector<std::string> roles = framework.roles();
  std::map<uint64_t, const wire::RoomRequest*> choices;  // By place.
  for (const wire::RoomRequest& request : report.requests()) {
    // The framework may still be asking for the role.
    if (std::ranges::count(roles, request.role()) == 0) continue;
    client.waiters.insert(before.extract(request.id()));
    Waiter& waiter = client.waiters[request.id()];
    Update(request, waiter);
    waiter.framework_id = framework.id;
    if (waiter.hold) collecting.erase(waiter.id);
    if (request.has_choice()) choices[waiter.place] = &request;
  }
  if (IsBatch(framework)) {
    BatchTasks& tasks = batch_[framework.id];
    tasks.preemptible.clear();
    tasks.giving_way = {report.giving_way().begin(), report.giving_way().end()};
    for (const std::string& id : report.preemptible()) {
      tasks.preemptible.emplace(id, tasks.preemptible.size());
    }
  }
  Refresh();
  for (const auto& [id, need] : collecting) Yield(need);
  if (!choices.empty()) {
    const QuotaRoom quotas(context_, offers_);
    for (const auto& [place, request] : choices) {
      OnChoice(client.waiters.at(request->id()), request->choice(), quotas);
    }
  }
  SendAdvice(/*polls=*/!is_ticking_);
  TickSoon();
  return true;
}

void RoomKeeper::Update(const wire::RoomRequest& request, Waiter& waiter) {
  const io::Instant now = context_.clock().Now();
  const RoomSize size = RequestedSize(request);
  const bool is_same =
      waiter.need.role == request.role() && waiter.need.size == size;
  if (!is_same || waiter.launches != request.launches()) {
    // The next task goes to the end of the line. It may need what is left of
    // the room that preemption has made.
    std::optional<Waiter::Hold> kept;
    if (is_same && waiter.hold && waiter.hold->is_urgent) {
      kept = {waiter.hold->agent_id, true, next_number_++,
              waiter.hold->pauses_role, now};
    }
    waiter = {.id = request.id(),
              .need = {request.role(), size},
              .launches = request.launches(),
              .place = next_number_++,
              .collects_from = now + Waiter::kWaitLimit,
              .hold = std::move(kept)};
  }
  waiter.need.may_preempt = request.is_short();
}

// Only a choice leads to preemption, because it proves that the task still
// waited after the survey.
void RoomKeeper::OnChoice(Waiter& waiter, const std::string& agent_id,
                          const QuotaRoom& quotas) {
  const io::Instant now = context_.clock().Now();
  const auto proposed = std::exchange(waiter.proposed, {});
  const Agent* agent = context_.cluster.FindAgent(agent_id);
  if (proposed.empty()) return;
  if (agent == nullptr || !proposed.contains(agent_id) || !IsOffered(*agent)) {
    if (waiter.hold || proposed.size() == kCandidatesPerAnswer)
      waiter.next_survey = now;
    waiter.refused = proposed.size() == kCandidatesPerAnswer
                         ? waiter.refused + proposed.size()
                         : 0;
    return waiter.hold.reset();
  }
  waiter.next_survey = now;
  const Precedence precedence(waiter, line_, context_.cluster.agents().size(),
                              now);
  const std::optional<RoomPlan> plan =
      RoomPlanner(context_.cluster, quotas, batch_, waiter.need)
          .Plan(*agent, precedence.Promised(agent_id));
  if (!plan || !precedence.Allows(*plan) ||
      plan->victims.size() > proposed.at(agent_id)) {
    return;
  }
  waiter.refused = 0;
  if (!Holds(waiter, *plan) ||
      waiter.hold->awaits_quota != plan->awaits_quota ||
      waiter.hold->is_urgent != waiter.IsUrgent(*plan)) {
    waiter.hold = {agent_id,
                   waiter.IsUrgent(*plan),
                   next_number_++,
                   waiter.hold && waiter.hold->pauses_role,
                   now,
                   plan->awaits_quota};
  }
  waiter.hold->pauses_role |= plan->needs_quota;
  for (const Task* victim : plan->victims) {
    LOG(INFO) << "asking framework " << victim->framework_id()
              << " to preempt task " << victim->id()
              << " for a task of framework " << waiter.framework_id << " on "
              << agent->info.hostname();
    unsent_[victim->framework_id()].add_preempt(victim->id());
    batch_.at(victim->framework_id()).giving_way.insert(victim->id());
  }
}

void RoomKeeper::Refresh() {
  std::erase_if(clients_, [this](const auto& entry) {
    const Framework* framework = context_.cluster.FindFramework(entry.first);
    return framework == nullptr || !framework->connected() ||
           context_.clock().Now() > entry.second.reported_at + wire::kRoomLease;
  });
  std::erase_if(vacancies_, [this](const auto& entry) {
    return context_.clock().Now() >= entry.second.until;
  });
  BatchFrameworks before = std::exchange(batch_, {});
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    if (!framework->connected() || !IsBatch(*framework)) continue;
    BatchTasks& tasks = batch_[id] = std::move(before[id]);
    if (!clients_.contains(id))
      tasks = {.outlasting = std::move(tasks.outlasting)};
    std::erase_if(tasks.outlasting,
                  [&live = framework->tasks](const auto& task) {
                    return !live.contains(task);
                  });
  }
  line_.clear();
  for (auto& [framework_id, client] : clients_) {
    for (auto& [id, waiter] : client.waiters) line_.push_back(&waiter);
  }
  std::ranges::sort(line_, {}, &Waiter::place);
}

void RoomKeeper::TickSoon() {
  if (line_.empty() || std::exchange(is_ticking_, true)) return;
  tick_ = context_.clock().RunAfter(kRoomTick, [this] { Tick(); });
}

void RoomKeeper::Tick() {
  is_ticking_ = false;
  Refresh();
  // The agents that have yet to return to a new leader may have room.
  const io::Instant now = context_.clock().Now();
  const bool awaits_agents =
      !context_.cluster.recovered_agents().empty() &&
      context_.clock().WallNow() <
          *context_.elected_time + std::chrono::seconds(30);
  if (offers_.started() && !offers_.pauses_quota_roles() && !awaits_agents) {
    const QuotaRoom quotas(context_, offers_);
    std::vector<Waiter*> due = line_;
    std::ranges::stable_sort(due, {}, &Waiter::next_survey);
    // Services have their own allowance, which waiting jobs cannot use up.
    size_t work[2] = {};
    for (Waiter* waiter : due) {
      if (waiter->next_survey > now) break;
      size_t& done = work[waiter->need.may_preempt];
      if (done < kWorkPerTick) done += Survey(*waiter, quotas);
    }
  }
  SendAdvice(/*polls=*/true);
  TickSoon();
}

void RoomKeeper::OnTurnOver(Waiter& waiter, const RoomPlan& plan) {
  for (const Task* task : plan.ending) {
    if (!plan.awaits_quota || allocator::TopLevel(task->role) ==
                                  allocator::TopLevel(waiter.need.role)) {
      batch_.at(task->framework_id()).outlasting.insert(task->id());
    }
  }
  waiter.place = next_number_++;
  Yield(waiter.need);
}

void RoomKeeper::Yield(const RoomNeed& served) {
  std::vector<Waiter*> order = line_;
  std::ranges::sort(order, {}, [&](const Waiter* waiter) {
    return std::pair(!(waiter->need.size - served.size).HasPositive(),
                     waiter->place);
  });
  for (Waiter* waiter : order) {
    if (!waiter->hold && allocator::TopLevel(waiter->need.role) ==
                             allocator::TopLevel(served.role)) {
      waiter->place = next_number_++;
    }
  }
}

bool RoomKeeper::IsOffered(const Agent& agent) const {
  return agent.connected() && !agent.suspected && !agent.deactivated &&
         !agent.full_disk && offers_.IsWhitelisted(agent);
}

size_t RoomKeeper::Survey(Waiter& waiter, const QuotaRoom& quotas) {
  const io::Instant now = context_.clock().Now();
  const Cluster& cluster = context_.cluster;
  const Framework& framework = *cluster.FindFramework(waiter.framework_id);
  const Precedence precedence(waiter, line_, cluster.agents().size(), now);
  RoomPlanner planner(cluster, quotas, batch_, waiter.need);
  std::vector<RoomPlan> plans;
  for (const auto& [id, agent] : cluster.agents()) {
    const mesos::v1::DomainInfo& domain = agent->info.domain();
    const bool is_remote =
        domain.has_fault_domain() && !context_.options.region.empty() &&
        domain.fault_domain().region().name() != context_.options.region;
    if (!IsOffered(*agent) ||
        (is_remote && !framework.Has(RoomCapability::REGION_AWARE)) ||
        (agent->total.Scalar("gpus") > 0 &&
         !framework.Has(RoomCapability::GPU_RESOURCES))) {
      continue;
    }
    std::optional<RoomPlan> plan =
        planner.Plan(*agent, precedence.Promised(id));
    // Without a batch framework, a hold would keep nobody off.
    if (plan && !batch_.empty() && precedence.Allows(*plan))
      plans.push_back(*std::move(plan));
  }
  const auto held = std::ranges::find_if(
      plans, [&](const RoomPlan& plan) { return Holds(waiter, plan); });
  if (held == plans.end()) {
    waiter.hold.reset();
  } else if (waiter.EndTurnIfOver(*held, now)) {
    OnTurnOver(waiter, *held);
    plans.clear();
  }
  wire::RoomAdvice::Answer& answer = *unsent_[framework.id].add_answers();
  answer.set_id(waiter.id);
  const std::string cause = planner.Explain();
  const std::string remedy = DescribeRemedy(
      waiter, waiter.hold ? &*held : nullptr, planner.met_outlasting());
  answer.set_explanation(
      absl::StrCat(cause, cause.empty() || remedy.empty() ? "" : "; ", remedy));
  Propose(context_, std::move(plans), framework, waiter, answer);
  waiter.next_survey = now + kSurveyPause;
  return planner.work() + kWorkPerCandidate * answer.candidates_size();
}

// A batch framework replies to a poll, so only a tick may poll again.
void RoomKeeper::SendAdvice(bool polls) {
  std::vector<uint64_t> holds;
  bool any_short = false;
  for (const Waiter* waiter : line_) {
    if (waiter->hold) holds.push_back(waiter->hold->number);
    any_short |= waiter->need.may_preempt;
  }
  for (const auto& [key, vacancy] : vacancies_) holds.push_back(vacancy.number);
  const bool has_news = std::exchange(announced_holds_, holds) != holds ||
                        (polls && (any_short || !holds.empty()));
  for (const auto& [id, tasks] : batch_) {
    if (!has_news && !unsent_.contains(id)) continue;
    wire::RoomAdvice& advice = unsent_[id];
    advice.set_wants_preemptible(polls && any_short);
    for (const auto& [key, vacancy] : vacancies_)
      advice.add_holds()->set_agent_id(key.first);
    for (const Waiter* waiter : line_) {
      if (!waiter->hold) continue;
      wire::RoomAdvice::Hold& hold = *advice.add_holds();
      if (!waiter->hold->awaits_quota)
        hold.set_agent_id(waiter->hold->agent_id);
      if (waiter->framework_id == id) hold.set_id(waiter->id);
      if (!waiter->hold->pauses_role) continue;
      hold.set_role(std::string(allocator::TopLevel(waiter->need.role)));
    }
  }
  for (const auto& [id, advice] : std::exchange(unsent_, {})) {
    SendMessage(*context_.cluster.FindFramework(id), "", wire::kRoom,
                advice.SerializeAsString());
  }
}

}  // namespace quorate::master
