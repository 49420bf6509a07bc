// A simulated machine that runs marathon-haproxy on a model of HAProxy.
//
// The model reads the servers from the configuration's text and from the
// runtime commands, and fails the run on a command that HAProxy would refuse.
// Like the real process, it survives the program.

#ifndef QUORATE_SIM_CLUSTER_NETWORK_HAPROXY_NODE_H_
#define QUORATE_SIM_CLUSTER_NETWORK_HAPROXY_NODE_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "io/network.h"
#include "sim/cluster/nodes/node.h"

namespace quorate::sim {

struct HttpsModel;

class HaproxyNode final : public Node {
 public:
  HaproxyNode(World& world, Network& network, Ensemble& ensemble,
              std::string name, std::string ip,
              std::vector<io::Endpoint> marathons);

  // The servers that get traffic, by service port.
  std::map<int, std::set<io::Endpoint>> Servers() const;
  // The servers that get a request to port 80 for "/" of this virtual host.
  std::set<io::Endpoint> ServersOfHost(const std::string& host) const;
  // The weights of the servers of a service port.
  std::map<io::Endpoint, int> Weights(int port) const;
  int reloads() const { return reloads_; }
  // The configuration that was last loaded.
  const std::string& loaded() const { return loaded_; }
  // Calls the public hook "PROJECT/SECRET". Returns whether that is accepted.
  bool CallHook(const std::string& call);

  // The value of --old_marathon from the next start on. It may be empty.
  std::vector<io::Endpoint> old_marathons;
  // The Authorization header for Marathon, from the next start on.
  std::string authorization;
  // If set, public certificates are fetched and served from the next start on.
  std::shared_ptr<HttpsModel> https;
  // If set, each start gets a new certificate in --ssl_certs with this life.
  io::Duration certificate_life{};
  // How likely a reload or a list of commands fails, before, while or after it
  // takes effect.
  double failure_chance = 0;
  // Called after each reload and each command.
  std::function<void()> on_change;
  // Whether a probe of this server succeeds. If unset, all do.
  std::function<bool(const io::Endpoint&)> reaches;
  // If set, the program polls HAProxy's open connections from its next start
  // on.
  std::function<uint64_t()> connections;
  // The open connections of a server. It is set with the former.
  std::function<uint64_t(const io::Endpoint&)> connections_of;
  // Whether a server drops the requests that it gets. If unset, none does.
  std::function<bool(const io::Endpoint&)> drops_requests;

 private:
  class Bridge;
  struct Backend {
    std::set<io::Endpoint> Enabled() const;

    int port = 0;
    std::map<std::string, io::Endpoint> servers;  // By name.
    std::set<std::string> enabled;
    std::map<std::string, int> weights;
    // The requests of each server, and those that it has answered.
    std::map<std::string, std::pair<int, int>> counters;
  };

  ProgramFactory MakeFactory() override;
  void Load(absl::string_view config);
  void Execute(absl::string_view command);
  // Runs a command of haproxy::Backlogs, and returns its output.
  std::string Weigh(absl::string_view command);

  const std::vector<io::Endpoint> marathons_;
  std::map<std::string, Backend> backends_;
  std::map<std::string, std::string> backend_of_host_;
  std::string saved_;
  std::string loaded_;
  std::string boot_id_;  // In which the model was started.
  int reloads_ = 0;
  std::weak_ptr<Bridge*> bridge_;  // Expires with the program.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_NETWORK_HAPROXY_NODE_H_
