// Judges the start and the end of a Compose service's instances by their TCP
// sockets, which it asks their agents for.
//
// * An instance without a health check is ready when it listens on the ports of
//   its predecessor, or of another replica.
// * A deployment shows a service's address once a new instance listens there.
// * A withdrawn instance is killed when it can get no new connection and its
//   last one has closed, or when its grace period is over.
//
// An agent that cannot see the sockets holds up nothing. The expected ports are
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
#include "core/marathon/engine/instances/withdrawal_watch.h"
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
  // Does nothing unless the instance awaits its ports, or is being deployed.
  void WatchStart(const Instance& instance);
  // See Engine::AnsweringPorts.
  std::set<int> AnsweringPorts(const Workload& workload) const;
  // Returns the longest delay of the kill, which is then brought forward.
  io::Duration WatchStop(const Instance& instance);

  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);
  WithdrawalWatch& withdrawals() { return withdrawals_; }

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
  struct Opening {
    std::string task_id;
    Ports ports;  // The declared ones that are open.
  };
  struct Stop {
    // The end of the drain time, once the withdrawal is durable.
    std::optional<io::Instant> due;
    bool out_of_use = false;  // It gets no new connections even before that.
    bool killed = false;
  };

  void PollSoon();
  void Poll();
  void PollOpenings();
  void Ask(const Instance& instance, absl::string_view purpose);
  void OnOutOfUse(const std::string& task_id);
  void JudgeStop(const Instance& instance, const volumes::Answer& answer);
  void NoteOpening(const Instance& instance, Ports open);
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
  std::map<std::string, Opening> openings_;  // By workload id.
  WithdrawalWatch withdrawals_{
      context_, calls_, [this](const std::string& id) { OnOutOfUse(id); }};
  bool polling_ = false;
  io::Timer poll_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SOCKET_WATCH_H_
