#include "core/framework/host/isolation_watch.h"

#include <algorithm>

namespace quorate::framework_host {

bool IsolationWatch::OnTick(const std::string& cause) {
  const bool isolated = !cause.empty();
  const bool has_ended = !isolated && cause_ == cause_of_handover_;
  cause_ = cause;
  isolated_for_ = isolated ? isolated_for_ + kTick : io::Duration::zero();
  well_for_ = isolated ? io::Duration::zero() : well_for_ + kTick;
  if (has_ended || well_for_ >= kRecovery) wait_limit_ = kFirstTimeout;
  return isolated_for_ >= std::max(kFirstTimeout, wait_limit_ - waited_);
}

void IsolationWatch::OnHandover() {
  cause_of_handover_ = cause_;
  wait_limit_ = std::min(4 * wait_limit_, kMaxWaitLimit);
}

}  // namespace quorate::framework_host
