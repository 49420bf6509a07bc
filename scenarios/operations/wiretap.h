// Records what the operators of a simulated run have really done: the commands
// that exited with 0, and the requests that a server answered with success.
//
//   Wiretap tap;
//   Run(scenario, seed, {.observer = &tap, .prepare = ... tap.Attach(world)});

#ifndef QUORATE_SCENARIOS_OPERATIONS_WIRETAP_H_
#define QUORATE_SCENARIOS_OPERATIONS_WIRETAP_H_

#include <cstdint>
#include <functional>
#include <string>

#include "core/base/http/message.h"
#include "sim/world/world.h"

namespace quorate::scenarios {

class Wiretap final : public sim::WorldObserver {
 public:
  // Gets the first word of a command line of `mesos`.
  std::function<void(const std::string& command)> on_command;
  // Gets each request but GET and HEAD, with the port that has served it.
  std::function<void(uint16_t port, const http::Request&)> on_request;

  // Call before the run begins. This object outlives `world`.
  void Attach(sim::World& world);

  void OnNote(const Note& note) override;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_OPERATIONS_WIRETAP_H_
