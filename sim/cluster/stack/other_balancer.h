// A load balancer of another cluster, which answers only its health path.

#ifndef QUORATE_SIM_CLUSTER_STACK_OTHER_BALANCER_H_
#define QUORATE_SIM_CLUSTER_STACK_OTHER_BALANCER_H_

#include "sim/cluster/stack/stack.h"

namespace quorate::sim::stack {

class OtherBalancer {
 public:
  static constexpr char kAddress[] = "10.0.9.200";

  // `stack` outlives this object.
  explicit OtherBalancer(Stack& stack)
      : host_(stack.world, stack.product.cluster.network(), "other-balancer",
              kAddress) {}

  void Start();
  void Stop() { process_->Terminate(); }

 private:
  Host host_;
  Process* process_ = nullptr;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_OTHER_BALANCER_H_
