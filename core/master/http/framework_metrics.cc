#include "core/master/http/framework_metrics.h"

#include <numeric>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/http/message.h"
#include "core/master/state/limits.h"

namespace quorate::master {
namespace {

using mesos::v1::TaskState;
using mesos::v1::TaskStatus;
using SchedulerCall = mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;
using metrics::Kind;
using Operation = mesos::v1::Offer::Operation;

constexpr char kPrefix[] = "master/frameworks/{framework_name}/{framework_id}/";

// "REASON_COMMAND_EXECUTOR_FAILED" -> "command_executor_failed".
std::string Label(absl::string_view name, absl::string_view prefix = "") {
  return absl::AsciiStrToLower(absl::StripPrefix(name, prefix));
}

template <typename Counts>
double Sum(const Counts& counts) {
  return static_cast<double>(
      std::accumulate(counts.begin(), counts.end(), uint64_t{0}));
}

// `counts` is indexed by the numbers of the enum.
template <typename Counts, typename Emit>
void EmitByType(const google::protobuf::EnumDescriptor& types,
                const Counts& counts, const Emit& emit) {
  for (int i = 0; i < types.value_count(); ++i) {
    const google::protobuf::EnumValueDescriptor& type = *types.value(i);
    if (type.number() == 0) continue;  // UNKNOWN
    emit(Label(type.name()), static_cast<double>(counts[type.number()]));
  }
}

template <typename Count, typename Emit>
void EmitByState(bool terminal, const Count& count, const Emit& emit) {
  for (int i = 0; i < mesos::v1::TaskState_ARRAYSIZE; ++i) {
    const auto state = static_cast<TaskState>(i);
    if (IsTerminal(state) != terminal) continue;
    emit(Label(mesos::v1::TaskState_Name(state)),
         static_cast<double>(count(state)));
  }
}

}  // namespace

FrameworkMetrics::FrameworkMetrics(Context& context) : context_(context) {
  context.cluster.AddObserver(this);
  context.metrics.BeforeSnapshot([this] { Publish(); });
  AddCallsAndEvents();
  AddOffers();
  AddTasksAndRoles();
  context.metrics.AddFamily(
      "master/task_{state}/source_{source}/reason_{reason}", Kind::kCounter,
      "Tasks that ended in that state with that source and reason.",
      [this](const metrics::Metrics::Emit& emit) {
        for (const auto& [key, count] : ends_) {
          const auto [state, source, reason] = key;
          emit({Label(mesos::v1::TaskState_Name(state), "TASK_"),
                Label(TaskStatus::Source_Name(source), "SOURCE_"),
                Label(TaskStatus::Reason_Name(reason), "REASON_")},
               static_cast<double>(count));
        }
      });
}

FrameworkMetrics::~FrameworkMetrics() { context_.cluster.RemoveObserver(this); }

void FrameworkMetrics::CountCall(const Framework& framework,
                                 const SchedulerCall& call) {
  Counts& counts = counts_[framework.id];
  ++counts.calls[call.type()];
  if (call.type() == SchedulerCall::DECLINE) {
    counts.declined_offers += call.decline().offer_ids_size();
  }
  if (call.type() != SchedulerCall::ACCEPT) return;
  counts.accepted_offers += call.accept().offer_ids_size();
  for (const Operation& operation : call.accept().operations()) {
    ++counts.operations[operation.type()];
  }
}

void FrameworkMetrics::OnFrameworkChanged(const Framework& framework) {
  if (!framework.connected() || framework.subscriber->is_counted()) return;
  Counts& counts = counts_[framework.id];
  ++counts.calls[SchedulerCall::SUBSCRIBE];
  framework.subscriber->CountInto(counts.sent);
}

// The counts of the framework that is about to drop out of the completed ones
// go now. With a limit of 0 that is this one.
void FrameworkMetrics::OnFrameworkRemoved(const Framework& framework) {
  const auto& completed = context_.cluster.completed_frameworks();
  if (completed.size() < context_.options.max_completed_frameworks) return;
  counts_.erase(completed.empty() ? framework.id : completed.front()->id);
}

void FrameworkMetrics::OnTaskEnded(const Framework& framework,
                                   const TaskStatus& status) {
  ++counts_[framework.id].ended_tasks[status.state()];
  if (status.has_reason()) {
    ++ends_[{status.state(), status.source(), status.reason()}];
  }
}

void FrameworkMetrics::Publish() {
  published_.clear();
  if (!context_.options.publish_per_framework_metrics) return;
  const auto add = [this](const Framework& framework, const Counts& counts) {
    published_.push_back(
        {http::PercentEncode(framework.info.name().substr(0, kMaxIdBytes)),
         http::PercentEncode(framework.id), &framework, &counts});
  };
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    if (published_.size() == kMaxPublished) return;
    add(*framework, counts_[id]);
  }
  for (const auto& framework : context_.cluster.completed_frameworks()) {
    if (published_.size() == kMaxPublished) return;
    // One that ended under an earlier leader has no counts.
    const auto counts = counts_.find(framework->id);
    if (counts != counts_.end()) add(*framework, counts->second);
  }
}

void FrameworkMetrics::AddOne(const char* name, Kind kind, const char* help,
                              double (*value)(const Published&)) {
  context_.metrics.AddFamily(absl::StrCat(kPrefix, name), kind, help,
                             [this, value](const metrics::Metrics::Emit& emit) {
                               for (const Published& one : published_) {
                                 emit({one.name, one.id}, value(one));
                               }
                             });
}

void FrameworkMetrics::AddEach(const char* name, Kind kind, const char* help,
                               void (*values)(const Published&,
                                              const EmitEach&)) {
  context_.metrics.AddFamily(
      absl::StrCat(kPrefix, name), kind, help,
      [this, values](const metrics::Metrics::Emit& emit) {
        for (const Published& one : published_) {
          values(one, [&](const std::string& label, double value) {
            emit({one.name, one.id, label}, value);
          });
        }
      });
}

void FrameworkMetrics::AddCallsAndEvents() {
  AddOne("subscribed", Kind::kGauge, "1 while the framework is connected.",
         [](const Published& one) {
           return one.framework->connected() ? 1.0 : 0.0;
         });
  AddOne("calls", Kind::kCounter, "Calls that the framework has made.",
         [](const Published& one) { return Sum(one.counts->calls); });
  AddEach("calls/{type}", Kind::kCounter, "Its calls of one type.",
          [](const Published& one, const EmitEach& emit) {
            EmitByType(*SchedulerCall::Type_descriptor(), one.counts->calls,
                       emit);
          });
  AddOne("events", Kind::kCounter, "Events sent to the framework.",
         [](const Published& one) { return Sum(one.counts->sent->events); });
  AddEach("events/{type}", Kind::kCounter, "Its events of one type.",
          [](const Published& one, const EmitEach& emit) {
            EmitByType(*Event::Type_descriptor(), one.counts->sent->events,
                       emit);
          });
  AddOne("operations", Kind::kCounter,
         "Operations in the framework's ACCEPT calls.",
         [](const Published& one) { return Sum(one.counts->operations); });
  AddEach("operations/{type}", Kind::kCounter, "Its operations of one type.",
          [](const Published& one, const EmitEach& emit) {
            EmitByType(*Operation::Type_descriptor(), one.counts->operations,
                       emit);
          });
}

void FrameworkMetrics::AddOffers() {
  AddOne("offers/sent", Kind::kCounter, "Offers sent to the framework.",
         [](const Published& one) {
           return static_cast<double>(one.counts->sent->offers);
         });
  AddOne("offers/accepted", Kind::kCounter,
         "Offers that the framework has accepted.", [](const Published& one) {
           return static_cast<double>(one.counts->accepted_offers);
         });
  AddOne("offers/declined", Kind::kCounter,
         "Offers that the framework has declined.", [](const Published& one) {
           return static_cast<double>(one.counts->declined_offers);
         });
  AddOne("offers/rescinded", Kind::kCounter,
         "Offers that the master has taken back from the framework.",
         [](const Published& one) {
           return static_cast<double>(one.counts->sent->events[Event::RESCIND]);
         });
}

void FrameworkMetrics::AddTasksAndRoles() {
  AddEach("tasks/active/{state}", Kind::kGauge,
          "The framework's tasks that are in that state.",
          [](const Published& one, const EmitEach& emit) {
            const Framework& framework = *one.framework;
            const auto count = [&framework](TaskState state) -> size_t {
              return state == mesos::v1::TASK_UNREACHABLE
                         ? framework.unreachable_tasks.size()
                         : framework.task_counts[state];
            };
            EmitByState(/*terminal=*/false, count, emit);
          });
  AddEach(
      "tasks/terminal/{state}", Kind::kCounter,
      "The framework's tasks that have ended in that state.",
      [](const Published& one, const EmitEach& emit) {
        EmitByState(
            /*terminal=*/true,
            [&one](TaskState state) { return one.counts->ended_tasks[state]; },
            emit);
      });
  AddEach("roles/{role}/suppressed", Kind::kGauge,
          "1 while the framework suppresses offers for the role.",
          [](const Published& one, const EmitEach& emit) {
            if (one.framework->unregistered_time) return;
            for (const std::string& role : one.framework->roles()) {
              emit(role, one.framework->suppressed_roles.contains(role));
            }
          });
}

}  // namespace quorate::master
