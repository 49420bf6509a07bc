// Answers table queries from a shared snapshot without holding up the master.
//
// All work is done in steps of a few milliseconds with a pause between them. A
// snapshot is built only on demand, and a large one is reused for a while even
// if the cluster has changed, so the cost does not grow with the rate of
// change.

#ifndef QUORATE_CORE_MASTER_UI_QUERIES_H_
#define QUORATE_CORE_MASTER_UI_QUERIES_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <tuple>

#include "core/base/http/server.h"
#include "core/master/ui/snapshot.h"
#include "core/security/auth/view_filter.h"
#include "io/clock.h"

namespace quorate::master::ui {

// Differs whenever the tables might.
using Revision = std::tuple<uint64_t, size_t, size_t, size_t>;
Revision RevisionOf(const Context& context);

class Queries {
 public:
  static constexpr size_t kMaxWaiting = 256;
  // A snapshot with fewer rows is cheap enough to rebuild for every change.
  static constexpr size_t kLargeRows = 5000;
  // After a large snapshot is built, the next one waits this long for each row.
  static constexpr io::Duration kRestPerRow = std::chrono::microseconds(25);
  // An outdated snapshot is not used after this time.
  static constexpr io::Duration kMaxStaleness = std::chrono::seconds(15);
  // A snapshot is freed when no query has come for this long.
  static constexpr io::Duration kIdleTime = std::chrono::minutes(1);

  // `context` outlives the object. `on_refreshed` is called when a snapshot
  // replaces one from which an outdated answer was given.
  Queries(Context& context, std::function<void()> on_refreshed);
  ~Queries();

  // Answers 400 for a bad Query, and 503 if kMaxWaiting are unanswered.
  void Serve(Table Snapshot::* table, const http::Request& request,
             http::Responder responder);

 private:
  struct Waiting {
    const Table& rows() const { return own ? *own : (*snapshot).*table; }

    Table Snapshot::* table;
    Query query;
    auth::ViewFilter filter;
    http::Responder responder;
    // Null until a snapshot that is recent enough exists.
    std::shared_ptr<const Snapshot> snapshot;
    // Replaces the snapshot's table, if some of its cells are not for the
    // caller.
    std::unique_ptr<const Table> own = nullptr;
    std::optional<Selection> selection = std::nullopt;
  };

  std::shared_ptr<const Snapshot> UsableSnapshot();
  void StartBuilding();
  void Build();
  void ScheduleAnswer(io::Duration delay);
  void Answer();
  Selection::Visible VisibleRows(const Waiting& waiting) const;

  Context& context_;
  const std::function<void()> on_refreshed_;

  std::shared_ptr<const Snapshot> snapshot_;
  Revision revision_;
  io::Instant built_at_;
  bool answered_stale_ = false;

  std::unique_ptr<SnapshotBuilder> builder_;
  Revision building_revision_;

  std::deque<Waiting> waiting_;
  bool answering_ = false;

  io::Timer build_timer_;
  io::Timer answer_timer_;
  io::Timer idle_timer_;
};

}  // namespace quorate::master::ui

#endif  // QUORATE_CORE_MASTER_UI_QUERIES_H_
