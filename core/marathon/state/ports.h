// The ports of a definition in one form, whether it has port definitions, port
// mappings or pod endpoints, and their numbers in an instance.

#ifndef QUORATE_CORE_MARATHON_STATE_PORTS_H_
#define QUORATE_CORE_MARATHON_STATE_PORTS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "core/definitions/spec/run_spec.h"
#include "core/marathon/state/instance.h"

namespace quorate::marathon {

struct DeclaredPort {
  size_t task = 0;  // The index of the pod's container; 0 for an app.
  std::string name;
  std::vector<std::string> protocols;  // At least one.
  Labels labels;
  std::vector<std::string> network_names;
  // The port to take from the offer; 0 means any. No value if none is needed.
  std::optional<int> host_port;
  // The container port, or the port definition's number. 0 if there is none.
  int number = 0;
};

// In the order of the definition.
std::vector<DeclaredPort> DeclaredPorts(const RunSpec& spec);

struct BoundPort {
  DeclaredPort declared;
  std::optional<int> host;
  // Where the task listens in its own network namespace.
  int container = 0;

  // Where clients connect: the host port, or else the container port.
  int published() const { return host.value_or(container); }
};

// One for each declared port.
std::vector<BoundPort> BoundPorts(const Instance& instance);

// The port that a check without a `port` number refers to, or null.
const BoundPort* PortOfCheck(const HealthCheckSpec& check,
                             const std::vector<BoundPort>& ports);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_PORTS_H_
