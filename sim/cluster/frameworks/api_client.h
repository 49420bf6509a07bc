// A user of a framework's HTTP API, on a simulated host without faults.
//
//   ApiClient client(world, cluster.network());
//   EXPECT_NOW(client.Call(node.address(), "POST", "/v2/apps", app).status ==
//              201);

#ifndef QUORATE_SIM_CLUSTER_FRAMEWORKS_API_CLIENT_H_
#define QUORATE_SIM_CLUSTER_FRAMEWORKS_API_CLIENT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/base/http/client.h"
#include "sim/world/machine.h"

namespace quorate::sim {

// Each request has its own connection. A request that gets no response within
// kTimeout yields status 0, with the error as the body.
class ApiClient {
 public:
  static constexpr io::Duration kTimeout = std::chrono::seconds(45);

  struct Stream {
    int status = 0;
    std::string received;
    bool ended = false;
  };
  using OnResponse = std::function<void(const http::Response&)>;

  // `world` and `network` outlive the client. A second client needs another
  // `number`.
  ApiClient(World& world, Network& network, int number = 0);
  ~ApiClient();

  // The Authorization header of later requests. Empty for none.
  void set_authorization(std::string value) {
    authorization_ = std::move(value);
  }

  // A request with a body gets Content-Type: application/json.
  void Send(const io::Endpoint& server, const std::string& method,
            const std::string& target, const std::string& body,
            OnResponse done);
  // As Send, but runs the world until the response has arrived.
  http::Response Call(const io::Endpoint& server, const std::string& method,
                      const std::string& target, const std::string& body = "");
  // A GET that accepts text/event-stream.
  std::shared_ptr<const Stream> Subscribe(const io::Endpoint& server,
                                          const std::string& target);

  size_t in_flight() const { return connections_.size(); }
  // For work that needs a process, such as taking a backup.
  Process& process() { return process_; }

 private:
  http::ClientConnection& Open(uint64_t id, const io::Endpoint& server);
  http::Request NewRequest(const std::string& target) const;

  World& world_;
  Host host_;
  Process& process_;
  std::string authorization_;
  uint64_t next_id_ = 0;
  std::map<uint64_t, std::unique_ptr<http::ClientConnection>> connections_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_FRAMEWORKS_API_CLIENT_H_
