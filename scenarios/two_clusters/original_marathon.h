// A model of an original Marathon for a load balancer to follow. It has the
// event stream and the list of apps, and answers 404 on Quorate's routes.

#ifndef QUORATE_SCENARIOS_TWO_CLUSTERS_ORIGINAL_MARATHON_H_
#define QUORATE_SCENARIOS_TWO_CLUSTERS_ORIGINAL_MARATHON_H_

#include <map>
#include <set>
#include <string>

#include "io/network.h"
#include "sim/cluster/nodes/node.h"

namespace quorate::scenarios {

class OriginalMarathon final : public sim::Node {
 public:
  using Node::Node;

  io::Endpoint address() const { return {ip(), 8080}; }

  // Gives the app /web, which has the service port 10000, healthy tasks at
  // these host names and ports. They outlast restarts.
  void SetTasks(std::set<io::Endpoint> tasks);

 private:
  class Server;

  sim::ProgramFactory MakeFactory() override;

  std::set<io::Endpoint> tasks_;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_TWO_CLUSTERS_ORIGINAL_MARATHON_H_
