// The Compose project "kiosk", for the scenarios about restarts in place. The
// model uses the functions that take an instance.

#ifndef QUORATE_SIM_CLUSTER_STACK_KIOSK_H_
#define QUORATE_SIM_CLUSTER_STACK_KIOSK_H_

#include <string>

#include "sim/cluster/stack/stack.h"

namespace quorate::sim::stack {

class Kiosk {
 public:
  static constexpr char kForever[] = "sleep 1000000";

  explicit Kiosk(Stack& stack) : stack_(stack) {}

  // The YAML of a service that runs `script`, with further `keys`.
  static std::string Service(const std::string& name, const std::string& script,
                             const std::string& keys = "");
  Exit Deploy(const std::string& services, const std::string& flags = "");
  Exit Run(const std::string& line);
  bool Says(const std::string& line, const std::string& text);

  // The only process of the service, or else null.
  const Instance* Only(const std::string& service) const;
  static Node& AgentOf(const Instance& instance);
  // Requires that its agent runs.
  static void Crash(const Instance& instance);
  // Waits for another process in the container of `crashed`.
  bool ComesBack(const Instance& crashed, io::Duration within);
  // The host name, and the container in which its root's files began.
  std::string IdentityOf(const Instance& instance) const;

 private:
  Stack& stack_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_KIOSK_H_
