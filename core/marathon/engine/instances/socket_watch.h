// Judges the start and the end of a Compose service's instances by their TCP
// sockets, which it asks their agents for.
//
// * An instance without a health check is ready when it listens on the ports of
//   its predecessor, or of another replica.
// * A withdrawn instance is killed when its last connection has closed, or its
//   grace period is over.
//
// An agent that cannot see the sockets holds up neither. The expected ports are
// not stored; a new leader learns them again from the instances that serve.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SOCKET_WATCH_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SOCKET_WATCH_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/marathon/engine/call_queue.h"
#include "core/marathon/engine/context.h"
#include "core/marathon/engine/instances/killer.h"
#include "core/volume_protocol/inquiry/inquiry.pb.h"

namespace quorate::marathon {

class Tracker;

class SocketWatch {
 public:
  SocketWatch(Context& context, CallQueue& calls, Killer& killer,
              Tracker& tracker)
      : context_(context), calls_(calls), killer_(killer), tracker_(tracker) {}

  // Whether a new instance has a predecessor whose ports it must open.
  bool ExpectsPortsOf(const Instance& instance) const;
  // Does nothing unless the instance awaits its ports.
  void WatchStart(const Instance& instance);
  // Returns the longest delay of the kill, which is then brought forward.
  io::Duration WatchStop(const Instance& instance);

  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);

 private:
  using Ports = std::set<int>;
  struct Listeners {
    RunSpecPtr spec;
    Ports ports;
  };
  struct Start {
    bool has_model =
        false;  // A serving instance has answered since the launch.
    int answers = 0;
    int answers_with_ports = 0;
  };
  struct Stop {
    // The earliest time for the kill, once the withdrawal is durable.
    std::optional<io::Instant> due;
    bool killed = false;
  };

  void PollSoon();
  void Poll();
  void Ask(const Instance& instance);
  void Learn(const Instance& instance, const Ports& ports);
  void JudgeStart(Instance& instance, Start& start, const Ports& open);
  Ports ExpectedPorts(const RunSpec& spec) const;

  Context& context_;
  CallQueue& calls_;
  Killer& killer_;
  Tracker& tracker_;
  std::map<std::string, Listeners> models_;  // By workload id.
  std::map<std::string, Start> starts_;      // By task id.
  std::map<std::string, Stop> stops_;        // By task id.
  bool polling_ = false;
  io::Timer poll_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SOCKET_WATCH_H_
