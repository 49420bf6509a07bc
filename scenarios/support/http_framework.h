// A framework that speaks HTTP with one given master and does not detect the
// leader, as if a firewall allowed only that address.
//
//   HttpFramework framework(world, c.network(), c.checks().task_truth());
//   framework.Subscribe(follower);
//   EXPECT_SOON(framework.Reached("TASK_FINISHED"), 60s);

#ifndef QUORATE_SCENARIOS_SUPPORT_HTTP_FRAMEWORK_H_
#define QUORATE_SCENARIOS_SUPPORT_HTTP_FRAMEWORK_H_

#include <memory>
#include <string>
#include <vector>

#include "sim/checkers/cluster/task_truth.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::scenarios {

class HttpFramework {
 public:
  // The state that the framework keeps across subscriptions.
  struct Memory {
    std::string id;
    std::string stream_id;
    bool connected = false;
    bool launched = false;
    std::vector<std::string> states;
  };

  // Runs on its own host, and records its launches and status updates in
  // `truth`. All arguments must outlive the framework.
  HttpFramework(sim::World& world, sim::Network& network,
                sim::TaskTruth& truth);

  // Subscribes at `master` and keeps the stream open until it breaks. The
  // framework launches one task in total, which runs `command`.
  void Subscribe(const sim::Host& master, const std::string& command);

  const sim::Host& host() const { return host_; }
  bool connected() const { return memory_->connected; }
  bool Reached(const std::string& state) const;

 private:
  sim::Host host_;
  sim::TaskTruth& truth_;
  int subscriptions_ = 0;
  const std::shared_ptr<Memory> memory_ = std::make_shared<Memory>();
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_SUPPORT_HTTP_FRAMEWORK_H_
