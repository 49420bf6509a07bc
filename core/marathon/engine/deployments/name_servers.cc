#include "core/marathon/engine/deployments/name_servers.h"

#include <glog/logging.h>

#include <algorithm>

#include "core/base/mutation.h"

namespace quorate::marathon {

// The wall time keeps the numbers apart from those of earlier leaders.
NameServers::Barrier NameServers::Raise() {
  latest_ = std::max<int64_t>(latest_ + 1, clock_.WallNow().time_since_epoch() /
                                               std::chrono::microseconds(1));
  if (on_raised) on_raised();
  return {latest_, clock_.Now()};
}

bool NameServers::HavePassed(const Barrier& barrier) const {
  if (Mutated(NamedBug("marathon.starts_before_names"))) return true;
  if (clock_.Now() - started_at_ < kTimeToReport) return false;
  const auto behind = std::ranges::count_if(reports_, [&](const auto& entry) {
    return entry.second.passed < barrier.number ||
           entry.second.passed > latest_;
  });
  if (behind == 0) return true;
  if (clock_.Now() - barrier.raised_at < kMaxWait) return false;
  LOG(WARNING) << "continuing a deployment although " << behind
               << " of the name servers may lack its new names; see the logs "
                  "of marathon-dns";
  return true;
}

io::Duration NameServers::TimeLeft(const Barrier& barrier) const {
  const io::Instant now = clock_.Now(), earliest = started_at_ + kTimeToReport;
  return (now < earliest ? earliest : barrier.raised_at + kMaxWait) - now;
}

void NameServers::OnReport(const std::string& name, int64_t passed_barrier) {
  if (reports_.size() >= kMaxServers && !reports_.contains(name)) return;
  reports_[name] = {passed_barrier, clock_.RunAfter(kMaxWait, [this, name] {
                      reports_.erase(name);
                      if (on_reports_changed) on_reports_changed();
                    })};
  if (on_reports_changed) on_reports_changed();
}

}  // namespace quorate::marathon
