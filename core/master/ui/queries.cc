#include "core/master/ui/queries.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_join.h"
#include "core/master/state/context.h"
#include "core/master/ui/views.h"

namespace quorate::master::ui {
namespace {

// Between two steps, so that the master's other work gets its turn.
constexpr io::Duration kPause = std::chrono::milliseconds(1);

// A copy keeps the hidden roles out of searches and counts too.
Table WithVisibleRoles(const Table& frameworks, const Cluster& cluster,
                       const auth::ViewFilter& filter) {
  Table copy(frameworks.columns());
  for (size_t row = 0; row < frameworks.rows(); ++row) {
    const Framework* framework = FindAnyFramework(
        cluster,
        std::string(frameworks.text(row, Snapshot::kFrameworkIdColumn)));
    if (framework == nullptr) continue;
    for (size_t i = 0; i < frameworks.columns().size(); ++i) {
      if (i == Snapshot::kFrameworkRolesColumn) {
        copy.Text(absl::StrJoin(VisibleRoles(*framework, filter), ", "));
      } else if (frameworks.columns()[i].kind == Column::kNumber) {
        copy.Number(frameworks.number(row, i));
      } else {
        copy.Text(frameworks.text(row, i));
      }
    }
  }
  return copy;
}

}  // namespace

Revision RevisionOf(const Context& context) {
  const registry::RegistryState& registry = context.registry->state();
  return {context.cluster.revision(), context.cluster.recovered_agents().size(),
          registry.unreachable().size(), registry.gone().size()};
}

Queries::Queries(Context& context, std::function<void()> on_refreshed)
    : context_(context), on_refreshed_(std::move(on_refreshed)) {}

Queries::~Queries() {
  for (Waiting& waiting : waiting_) {
    waiting.responder.Send(http::Response::Text(
        503, "This master has stopped leading; try again."));
  }
}

void Queries::Serve(Table Snapshot::* table, const http::Request& request,
                    http::Responder responder) {
  absl::StatusOr<Query> query =
      Query::Parse((Snapshot().*table).columns(), request.query);
  if (!query.ok()) {
    return responder.Send(http::Response::Text(400, query.status().message()));
  }
  if (waiting_.size() >= kMaxWaiting) {
    return responder.Send(http::Response::Text(
        503, "The master is answering too many pages; try again."));
  }
  idle_timer_ =
      context_.clock().RunAfter(kIdleTime, [this] { snapshot_.reset(); });
  waiting_.push_back({table, *std::move(query), auth::ViewFilter(request),
                      std::move(responder), UsableSnapshot()});
  ScheduleAnswer(io::Duration::zero());
}

// Also arranges for a new snapshot if the present one is outdated.
std::shared_ptr<const Snapshot> Queries::UsableSnapshot() {
  if (snapshot_ != nullptr && revision_ == RevisionOf(context_)) {
    return snapshot_;
  }
  const io::Duration age = context_.clock().Now() - built_at_;
  if (snapshot_ == nullptr || snapshot_->rows() < kLargeRows ||
      age > kMaxStaleness) {
    StartBuilding();
    return nullptr;
  }
  if (!std::exchange(answered_stale_, true) && builder_ == nullptr) {
    const io::Duration rest =
        kRestPerRow * static_cast<int64_t>(snapshot_->rows());
    build_timer_ =
        context_.clock().RunAfter(std::max(rest - age, io::Duration::zero()),
                                  [this] { StartBuilding(); });
  }
  return snapshot_;
}

void Queries::StartBuilding() {
  if (builder_ != nullptr) return;
  builder_ = std::make_unique<SnapshotBuilder>(context_, snapshot_.get());
  building_revision_ = RevisionOf(context_);
  build_timer_ =
      context_.clock().RunAfter(io::Duration::zero(), [this] { Build(); });
}

void Queries::Build() {
  if (!builder_->Step()) {
    build_timer_ = context_.clock().RunAfter(kPause, [this] { Build(); });
    return;
  }
  snapshot_ = std::exchange(builder_, nullptr)->Take();
  revision_ = building_revision_;
  built_at_ = context_.clock().Now();
  bool outdated = std::exchange(answered_stale_, false);
  for (Waiting& waiting : waiting_) {
    if (waiting.snapshot != nullptr) continue;
    waiting.snapshot = snapshot_;
    outdated |= revision_ != RevisionOf(context_);
  }
  ScheduleAnswer(kPause);
  if (outdated) on_refreshed_();
}

void Queries::ScheduleAnswer(io::Duration delay) {
  if (answering_ || waiting_.empty() || waiting_.front().snapshot == nullptr) {
    return;
  }
  answering_ = true;
  answer_timer_ = context_.clock().RunAfter(delay, [this] { Answer(); });
}

void Queries::Answer() {
  answering_ = false;
  Waiting& first = waiting_.front();
  if (!first.selection) {
    if (first.table == &Snapshot::frameworks && !first.filter.all()) {
      first.own = std::make_unique<Table>(WithVisibleRoles(
          first.snapshot->frameworks, context_.cluster, first.filter));
    }
    first.selection.emplace(first.rows(), first.query, VisibleRows(first));
  }
  if (!first.selection->Step()) return ScheduleAnswer(kPause);
  http::Response response = http::Response::Json(first.selection->Finish());
  http::Responder responder = std::move(first.responder);
  waiting_.pop_front();
  ScheduleAnswer(kPause);
  responder.Send(std::move(response));
}

// ACLs depend only on the framework and the task's user, so each pair is
// checked once.
Selection::Visible Queries::VisibleRows(const Waiting& waiting) const {
  if (waiting.filter.all() || waiting.table == &Snapshot::agents) {
    return nullptr;
  }
  using Key = std::pair<absl::string_view, absl::string_view>;
  return [&cluster = context_.cluster, filter = waiting.filter,
          &table = waiting.rows(),
          is_offer = waiting.table == &Snapshot::offers,
          is_task = waiting.table == &Snapshot::tasks,
          verdicts = std::map<Key, bool>()](size_t row) mutable {
    if (is_offer && !filter.Role(table.text(row, Snapshot::kOfferRoleColumn)))
      return false;
    if (is_task && filter.TaskOfOwner(auth::OwnerOfTask(
                       table.text(row, Snapshot::kTaskIdColumn))))
      return true;
    const Key key(table.text(row, Snapshot::kFrameworkIdColumn),
                  is_task ? table.text(row, Snapshot::kTaskUserColumn) : "");
    const auto [verdict, is_new] = verdicts.try_emplace(key, false);
    if (!is_new) return verdict->second;
    const Framework* framework =
        FindAnyFramework(cluster, std::string(key.first));
    verdict->second = framework != nullptr &&
                      (is_task ? filter.TaskOfUser(key.second, framework->info)
                               : filter.Framework(framework->info));
    return verdict->second;
  };
}

}  // namespace quorate::master::ui
