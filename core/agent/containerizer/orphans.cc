#include "core/agent/containerizer/orphans.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_join.h"
#include "core/base/mutation.h"

namespace quorate::agent {

void Orphans::Destroy(const std::vector<io::ContainerInfo>& running,
                      const std::set<std::string>& known,
                      std::function<void()> done) {
  done_ = std::move(done);
  for (const io::ContainerInfo& container : running) {
    const std::string& id = container.id;
    const std::string root = id.substr(0, id.find('.'));
    const bool is_helper = root != id && container.parent.empty();
    if (known.count(is_helper ? root : id) > 0) continue;
    if (Mutated(Bug::kOrphanedContainersKept)) continue;
    LOG(INFO) << "destroying orphaned container " << id;
    environment_.containers().Destroy(id);
    // A helper may be an executor's own child, which has a waiter already.
    if (is_helper) continue;
    pending_.insert(id);
    environment_.containers().Wait(
        id, [this, id, alive = std::weak_ptr<bool>(alive_)](const auto&) {
          if (alive.expired()) return;
          // Drops the exit status that is kept for a container with a parent.
          environment_.containers().Destroy(id);
          pending_.erase(id);
          if (pending_.empty()) Finish();
        });
  }
  if (pending_.empty()) return Finish();
  wait_limit_ = environment_.clock().RunAfter(kWaitLimit, [this] {
    LOG(WARNING) << "orphaned containers have not ended yet; continuing "
                 << "without them: " << absl::StrJoin(pending_, ", ");
    Finish();
  });
}

void Orphans::Finish() {
  wait_limit_.Cancel();
  if (done_ != nullptr) std::exchange(done_, nullptr)();
}

}  // namespace quorate::agent
