// A running HAProxy: a process in production, a model in the simulator.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_HAPROXY_H_
#define QUORATE_CORE_NETWORK_HAPROXY_HAPROXY_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "io/network.h"

namespace quorate::haproxy {

// While a Load or an Execute is in progress, no other Load, Execute or Save may
// be called. `done` runs from the event loop.
class Haproxy {
 public:
  using Done = std::function<void(const absl::Status&)>;

  virtual ~Haproxy() = default;

  // OK if HAProxy listens on that port already, or could.
  virtual absl::Status CanListen(const io::Endpoint& address) = 0;

  // Checks `config`, saves it, and reloads HAProxy without dropping a
  // connection. After InvalidArgument the previous configuration runs on
  // unchanged; after another error, either one may run.
  virtual void Load(std::string config, Done done) = 0;

  // Only checks `config`. One check may be in progress beside the other calls.
  // The default fails at once, so ports with templates are not served.
  virtual void Check(const std::string& /*config*/, const Done& done) {
    done(absl::UnimplementedError("this HAProxy cannot check templates"));
  }

  // Runs commands of the runtime API in order. After an error, any of them may
  // have taken effect.
  virtual void Execute(std::vector<std::string> commands, Done done) = 0;

  // Replaces the configuration that HAProxy starts with the next time.
  virtual void Save(std::string config) = 0;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_HAPROXY_H_
