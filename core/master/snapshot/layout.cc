#include "core/master/snapshot/layout.h"

#include <glog/logging.h>

#include <utility>

namespace quorate::master {
namespace {

constexpr size_t kStepCost = 32;
constexpr size_t kFilterCost = 8;

const std::string& UserOf(const Snapshot::FrameworkView& framework,
                          const Elements::Element& element) {
  return element.user.empty()
             ? framework.record->message.framework_info().user()
             : element.user;
}

}  // namespace

Format Query::format() const {
  const bool classic = encoding == Encoding::kClassic;
  switch (kind) {
    case Kind::kAgents:
      return {encoding, classic ? Detail::kResources : Detail::kBrief};
    case Kind::kFrameworks:
      return {encoding, classic ? Detail::kTasks : Detail::kBrief};
    case Kind::kSummary:
    case Kind::kExecutors:
      return {encoding, Detail::kBrief};
    case Kind::kState:
    case Kind::kTasks:
    case Kind::kSubscribed:
      break;
  }
  return {encoding, Detail::kTasks};
}

std::unique_ptr<Layout> Layout::Make(const Context& context, Query query,
                                     std::shared_ptr<Snapshot> snapshot,
                                     const Meter& meter) {
  if (query.encoding == Encoding::kClassic) {
    return MakeClassicLayout(context, std::move(query), std::move(snapshot),
                             meter);
  }
  return MakeV1Layout(std::move(query), std::move(snapshot), meter);
}

Layout::Layout(Query query, std::shared_ptr<Snapshot> snapshot,
               const Meter& meter)
    : query_(std::move(query)),
      snapshot_(std::move(snapshot)),
      document_(query_.encoding, meter) {}

bool Layout::Advance(Budget& budget) {
  if (!snapshot_->Index(budget)) return false;
  while (!steps_.empty()) {
    if (budget.exhausted()) return false;
    const size_t before = document_.work();
    if (!steps_.front()()) steps_.pop_front();
    budget.Spend(kStepCost + document_.work() - before +
                 std::exchange(extra_work_, 0));
  }
  return true;
}

void Layout::Then(std::function<void()> step) {
  Repeat([step = std::move(step)] {
    step();
    return false;
  });
}

void Layout::Repeat(std::function<bool()> step) {
  steps_.push_back(std::move(step));
}

void Layout::ForEach(size_t begin, size_t end,
                     std::function<void(size_t)> step) {
  if (begin == end) return;
  Repeat([next = begin, end, step = std::move(step)]() mutable {
    step(next++);
    return next < end;
  });
}

void Layout::ForEachFramework(Which which,
                              std::function<void(const FrameworkView&)> step) {
  const size_t live = contents().live_frameworks;
  ForEach(which == Which::kCompleted ? live : 0,
          which == Which::kLive ? live : contents().frameworks.size(),
          [this, step = std::move(step)](size_t i) {
            const FrameworkView& framework = snapshot_->frameworks()[i];
            if (Shows(framework)) step(framework);
          });
}

bool Layout::Shows(const FrameworkView& framework) const {
  return query_.filter.Framework(framework.record->message.framework_info());
}

bool Layout::ShowsTask(const FrameworkView& framework,
                       const Elements::Element& task) {
  if (query_.filter.all()) return true;
  Spend(kFilterCost);
  const std::string& user = UserOf(framework, task);
  if (last_user_ == nullptr || *last_user_ != user) {
    last_user_ = &user;
    last_user_shown_ = query_.filter.TaskOfUser(user);
  }
  return last_user_shown_ || query_.filter.TaskOfOwner(task.owner);
}

void Layout::AddTasks(const FrameworkView& framework) {
  for (const Workload* workload : framework.workloads) {
    const Elements& tasks = workload->tasks;
    if (query_.filter.all()) {
      document_.Refer(tasks.text);
      continue;
    }
    // Each run of tasks that are shown is one piece.
    const absl::string_view text = tasks.text;
    size_t begin = 0;
    size_t end = 0;
    for (const Elements::Element& task : tasks.elements) {
      if (!ShowsTask(framework, task)) {
        document_.Refer(text.substr(begin, end - begin));
        begin = task.end;
      }
      end = task.end;
    }
    document_.Refer(text.substr(begin));
  }
}

void Layout::AddPastTasks(const FrameworkView& framework,
                          const HistoryRecord::Tasks& tasks) {
  for (const auto& past : tasks) {
    if (ShowsTask(framework, past->task.elements.front())) {
      document_.Refer(past->task.text);
    }
  }
}

void Layout::AddExecutors(const FrameworkView& framework) {
  for (const Workload* workload : framework.workloads) {
    const Elements& executors = workload->executors;
    for (size_t i = 0; i < executors.elements.size(); ++i) {
      if (query_.filter.ExecutorOfUser(
              UserOf(framework, executors.elements[i]))) {
        document_.Refer(executors.TextOf(i));
      }
    }
  }
  Spend(framework.workloads.size() * kFilterCost);
}

void Layout::AddOffers(const FrameworkView& framework) {
  for (const Offered* offered : framework.offers) {
    document_.Refer(offered->text);
  }
}

std::string Render(const Context& context, Query query,
                   std::shared_ptr<Snapshot> snapshot) {
  const auto layout =
      Layout::Make(context, std::move(query), std::move(snapshot), Meter());
  Budget budget = Budget::Unlimited();
  CHECK(layout->Advance(budget));
  std::string text;
  layout->document().Read(layout->document().size(), &text);
  return text;
}

}  // namespace quorate::master
