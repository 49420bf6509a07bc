// The cluster as tables, built in slices and shared by all readers.
//
//   SnapshotBuilder builder(context, previous);
//   while (!builder.Step()) { /* return to the event loop */ }
//   std::shared_ptr<const Snapshot> snapshot = builder.Take();
//
// The cluster may change between steps. No object appears twice, but one that
// changes meanwhile may be missing or out of date until the next snapshot.

#ifndef QUORATE_CORE_MASTER_UI_SNAPSHOT_H_
#define QUORATE_CORE_MASTER_UI_SNAPSHOT_H_

#include <cstddef>
#include <memory>

#include "core/master/ui/table.h"

namespace quorate::master {
struct Context;
}

namespace quorate::master::ui {

struct Snapshot {
  // In `frameworks`, `tasks` and `offers`.
  static constexpr size_t kFrameworkIdColumn = 0;
  // In `tasks`: the task's own user, if it has one.
  static constexpr size_t kTaskUserColumn = 1;
  static constexpr size_t kTaskIdColumn = 2;
  static constexpr size_t kFrameworkRolesColumn = 3;
  static constexpr size_t kOfferRoleColumn = 5;

  Snapshot();

  size_t rows() const {
    return agents.rows() + frameworks.rows() + tasks.rows() + offers.rows();
  }

  Table agents;
  Table frameworks;
  Table tasks;
  Table offers;
};

class SnapshotBuilder {
 public:
  static constexpr int kRowsPerStep = 2000;

  // `context` outlives the builder. `previous` only suggests sizes, and may be
  // null.
  SnapshotBuilder(const Context& context, const Snapshot* previous);
  ~SnapshotBuilder();

  // Adds about kRowsPerStep rows. Returns true when the snapshot is complete.
  bool Step();
  std::shared_ptr<const Snapshot> Take();

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::master::ui

#endif  // QUORATE_CORE_MASTER_UI_SNAPSHOT_H_
