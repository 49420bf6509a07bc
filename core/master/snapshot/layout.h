// Arranges the records of a snapshot as the answer to a query, in slices.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_LAYOUT_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_LAYOUT_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "core/master/snapshot/budget.h"
#include "core/master/snapshot/document.h"
#include "core/master/snapshot/query.h"
#include "core/master/snapshot/records.h"
#include "core/master/state/context.h"

namespace quorate::master {

// A subclass lists in its constructor the steps that produce the document.
class Layout {
 public:
  // `snapshot` is in the format of the query.
  static std::unique_ptr<Layout> Make(const Context& context, Query query,
                                      std::shared_ptr<Snapshot> snapshot,
                                      const Meter& meter);
  Layout(const Layout&) = delete;
  Layout& operator=(const Layout&) = delete;
  virtual ~Layout() = default;

  // Returns true when the document is complete.
  bool Advance(Budget& budget);
  Document& document() { return document_; }

 protected:
  using FrameworkView = Snapshot::FrameworkView;

  Layout(Query query, std::shared_ptr<Snapshot> snapshot, const Meter& meter);

  void Then(std::function<void()> step);
  // `step` is called until it returns false.
  void Repeat(std::function<bool()> step);
  void ForEach(size_t begin, size_t end, std::function<void(size_t)> step);
  // Over the frameworks that the client may see.
  enum class Which { kLive, kCompleted, kAll };
  void ForEachFramework(Which which,
                        std::function<void(const FrameworkView&)> step);
  // Records work that does not show in the document.
  void Spend(size_t units) { extra_work_ += units; }

  bool Shows(const FrameworkView& framework) const;
  // Whether the client may see `task`. The caller has checked Shows(framework).
  bool ShowsTask(const FrameworkView& framework, const Elements::Element& task);
  // These append the elements that the client may see.
  void AddTasks(const FrameworkView& framework);
  void AddPastTasks(const FrameworkView& framework,
                    const HistoryRecord::Tasks& tasks);
  void AddExecutors(const FrameworkView& framework);
  void AddOffers(const FrameworkView& framework);

  const Query& query() const { return query_; }
  const Snapshot& snapshot() const { return *snapshot_; }
  const Snapshot::Contents& contents() const { return snapshot_->contents(); }

 private:
  const Query query_;
  const std::shared_ptr<Snapshot> snapshot_;
  Document document_;
  // Each returns false when it is finished.
  std::deque<std::function<bool()>> steps_;
  size_t extra_work_ = 0;
  // The latest answer of the filter: most tasks in a row have the same user.
  const std::string* last_user_ = nullptr;
  bool last_user_shown_ = false;
};

std::unique_ptr<Layout> MakeClassicLayout(const Context& context, Query query,
                                          std::shared_ptr<Snapshot> snapshot,
                                          const Meter& meter);
std::unique_ptr<Layout> MakeV1Layout(Query query,
                                     std::shared_ptr<Snapshot> snapshot,
                                     const Meter& meter);

// The whole answer from `snapshot`, at once.
std::string Render(const Context& context, Query query,
                   std::shared_ptr<Snapshot> snapshot);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_LAYOUT_H_
