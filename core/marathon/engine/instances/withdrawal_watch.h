// Learns when no new connection can reach a withdrawn instance: every load
// balancer has reported that it is out of use, and so has every agent's part of
// the cluster network.
//
// Without all of these reports, the instance gets its whole drain time. That is
// so with a dead host or another load balancer. Nothing of this is stored.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_WITHDRAWAL_WATCH_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_WITHDRAWAL_WATCH_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/context/inquiry.h"

namespace quorate::marathon {

class WithdrawalWatch {
 public:
  using OnOutOfUse = std::function<void(const std::string& task_id)>;

  // `on_out_of_use` must not call this object.
  WithdrawalWatch(Context& context, Inquiries& inquiries,
                  OnOutOfUse on_out_of_use)
      : context_(context),
        inquiries_(inquiries),
        on_out_of_use_(std::move(on_out_of_use)),
        started_at_(context.clock.Now()) {}

  // Gives up at `until`. The withdrawal must be durable. The cluster network
  // keeps an instance that nothing replaces, so that one is not awaited there.
  void Watch(const Instance& instance, bool is_replaced, io::Instant until);

  // Replaces the tasks that the load balancer `name` no longer uses.
  void OnBalancerReport(const std::string& name,
                        std::set<std::string> task_ids);

 private:
  struct Withdrawal {
    io::Instant until;
    bool is_balanced = false;
    uint32_t address = 0;
    std::set<std::string> agent_ids;  // They may still route to the address.
  };
  struct Report {
    std::set<std::string> task_ids;
    io::Timer expiry;
  };

  bool HaveBalancersDropped(const std::string& task_id) const;
  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);
  void Conclude();
  void Poll();

  Context& context_;
  Inquiries& inquiries_;
  const OnOutOfUse on_out_of_use_;
  const io::Instant started_at_;
  std::map<std::string, Withdrawal> withdrawals_;  // By task id.
  std::map<std::string, Report> reports_;          // By the balancer's name.
  std::map<std::string, Inquiry> routes_;          // By agent id.
  io::Timer poll_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_WITHDRAWAL_WATCH_H_
