// The cluster's total, used and offered resources, now and over the last hour.

#ifndef QUORATE_CORE_MASTER_UI_USAGE_H_
#define QUORATE_CORE_MASTER_UI_USAGE_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "core/master/allocator/scalar_vector.h"
#include "io/clock.h"

namespace quorate::master {
struct Context;
}

namespace quorate::master::ui {

class Usage {
 public:
  static constexpr io::Duration kInterval = std::chrono::seconds(10);
  static constexpr size_t kMaxSamples = 360;
  // The sums are reused this long for each agent, even if they are outdated.
  static constexpr io::Duration kRestPerAgent = std::chrono::microseconds(100);

  // `context` outlives the object.
  explicit Usage(Context& context) : context_(context) {}

  // Takes a sample now and after every kInterval.
  void Record();

  // {"cluster":NAME,"version":V,"elected":T,"now":T,
  //  "resources":{"cpus":{"total":4,"used":1,"offered":0},...}}
  std::string SummaryJson();
  // {"times":[T,...],"resources":{"cpus":{"total":[...],...},...}}
  std::string HistoryJson() const;

  // Whether SummaryJson last reused outdated sums; resets the flag.
  bool TakeOutdated();

 private:
  struct Sample {
    double time = 0;
    allocator::ScalarVector total;
    allocator::ScalarVector used;
    allocator::ScalarVector offered;
  };

  const Sample& Current();

  Context& context_;
  Sample current_;
  uint64_t changes_ = 0;
  io::Instant next_sum_;
  bool outdated_ = false;
  std::deque<Sample> samples_;
  io::Timer timer_;
};

}  // namespace quorate::master::ui

#endif  // QUORATE_CORE_MASTER_UI_USAGE_H_
