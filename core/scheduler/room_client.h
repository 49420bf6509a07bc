// A framework's side of core/protocol/wire/room.h.

#ifndef QUORATE_CORE_SCHEDULER_ROOM_CLIENT_H_
#define QUORATE_CORE_SCHEDULER_ROOM_CLIENT_H_

#include <map>
#include <string>
#include <vector>

#include "core/protocol/wire/room.pb.h"
#include "core/scheduler/call_queue.h"
#include "io/clock.h"

namespace quorate::scheduler {

class RoomClient {
 public:
  class Framework {
   public:
    virtual ~Framework() = default;
    // One request for each app, pod or job that waits for offers now, the most
    // deserving first.
    virtual std::vector<wire::RoomRequest> Waiting() = 0;
    // These two get an id of the latest Waiting.
    virtual bool CouldUse(const std::string& id,
                          const mesos::v1::Offer& offer) = 0;
    virtual void OnExplained(const std::string& id,
                             const std::string& explanation) = 0;
    // These two are for batch frameworks. The first precedes the reply.
    virtual void OnAdvice(const wire::RoomAdvice&) {}
    virtual void ListPreemptible(wire::RoomReport&) {}
  };

  // The arguments outlive the client.
  RoomClient(io::Clock& clock, CallQueue& calls, Framework& framework)
      : clock_(clock), calls_(calls), framework_(framework) {}

  // Call this when something may have begun to wait. It is reported once it has
  // waited for a few seconds without a launch.
  void Watch();
  // Returns false if the event is about something else.
  bool OnEvent(const mesos::v1::scheduler::Event& event);
  void OnAdvice(const wire::RoomAdvice& advice);

 private:
  struct Observation {
    int64_t launches = 0;
    bool has_waited = false;
  };

  void Tick();
  wire::RoomReport ReportOf(std::vector<wire::RoomRequest> waiting) const;
  void Send(wire::RoomReport report);

  io::Clock& clock_;
  CallQueue& calls_;
  Framework& framework_;
  std::map<std::string, Observation> seen_;  // At the latest tick, by id.
  io::Instant lists_preemptible_until_;
  bool last_was_empty_ = true;
  bool is_ticking_ = false;
  io::Timer tick_;
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_ROOM_CLIENT_H_
