// Records whether revisions have worked. A deployment decides that when it
// ends. A service that it has left failed is watched, and has worked as soon as
// it serves.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_OUTCOMES_H_
#define QUORATE_CORE_MARATHON_PROJECTS_OUTCOMES_H_

#include <functional>
#include <set>
#include <string>
#include <utility>

#include "core/marathon/engine/context/context.h"

namespace quorate::marathon {

class RevisionOutcomes {
 public:
  // `on_late_success` gets the id of the app or pod.
  RevisionOutcomes(Context& context,
                   std::function<void(const std::string&)> on_late_success)
      : context_(context), on_late_success_(std::move(on_late_success)) {}

  void Recover();
  void OnDeploymentEnded(const DeploymentPlan& plan, bool has_succeeded);

 private:
  bool Works(const Workload& workload) const;
  void WatchIfDoubtful(const std::string& id);
  void LookAgain();

  Context& context_;
  const std::function<void(const std::string&)> on_late_success_;
  std::set<std::string> watched_;
  io::Timer next_look_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_OUTCOMES_H_
