#include "core/log/node/scrubber.h"

#include <glog/logging.h>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace quorate::log {
namespace {

constexpr size_t kScrubBytes = 1 << 20;

}  // namespace

Scrubber::Scrubber(const io::Clock& clock, const LogOptions& options,
                   LocalReplica& replica, const Applier& applier,
                   std::function<void()> settle)
    : clock_(clock),
      options_(options),
      replica_(replica),
      applier_(applier),
      settle_(std::move(settle)) {}

void Scrubber::OnTick() {
  const io::Instant now = clock_.Now();
  if (scrubbing_ || applier_.applied() == 0 ||
      (next_ == 0 && now - last_pass_ < options_.scrub_interval)) {
    return;
  }
  const uint64_t from = std::max(next_, replica_.acceptor().base());
  const uint64_t end =
      std::min(applier_.applied(), replica_.acceptor().learned_upto());
  if (from >= end) {
    next_ = 0;
    last_pass_ = now;
    return;
  }
  scrubbing_ = true;
  replica_.Scrub(from, end, kScrubBytes, [this](Storage::ScrubResult result) {
    scrubbing_ = false;
    next_ = result.next;
    for (uint64_t position : result.damaged) {
      LOG(WARNING) << "the record of position " << position
                   << " is damaged on disk; fetching it";
      replica_.NoteDamaged(position);
    }
    settle_();
  });
}

}  // namespace quorate::log
