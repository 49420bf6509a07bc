// Chronos as a batch framework of core/protocol/wire/room.h: it requests room
// for runs that wait, keeps off the room of others, and preempts its own runs.

#ifndef QUORATE_CORE_CHRONOS_MESOS_ROOM_SHARING_H_
#define QUORATE_CORE_CHRONOS_MESOS_ROOM_SHARING_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/chronos/engine/engine.h"
#include "core/scheduler/room_client.h"

namespace quorate::chronos {

class RoomSharing final : private scheduler::RoomClient::Framework {
 public:
  // `revive` asks for the declined offers again.
  RoomSharing(io::Clock& clock, scheduler::CallQueue& calls, Engine& engine,
              std::function<void()> revive)
      : clock_(clock),
        engine_(engine),
        revive_(std::move(revive)),
        client_(clock, calls, *this) {}

  // Call this while a run is queued.
  void Watch() { client_.Watch(); }
  // Returns false if the event is about something else. Otherwise the caller
  // commits the engine's changes.
  bool OnEvent(const mesos::v1::scheduler::Event& event) {
    return client_.OnEvent(event);
  }
  // False if the run would take room that is held for another task.
  bool Allows(const Job& job, const std::string& agent_id) const;
  void OnLaunch(const Job& job);

  // No room is asked for on an agent that `check` rules out for the job.
  using AgentCheck =
      std::function<bool(const Job&, const std::string& agent_id)>;
  void set_agent_check(AgentCheck check) { agent_check_ = std::move(check); }

 private:
  std::vector<wire::RoomRequest> Waiting() override;
  bool CouldUse(const std::string& id, const mesos::v1::Offer& offer) override;
  void OnExplained(const std::string& id,
                   const std::string& explanation) override;
  void OnAdvice(const wire::RoomAdvice& advice) override;
  void ListPreemptible(wire::RoomReport& report) override;

  io::Clock& clock_;
  Engine& engine_;
  const std::function<void()> revive_;
  AgentCheck agent_check_;
  // The job that each agent and top-level role is held for, or "" if it is held
  // for another framework.
  std::map<std::string, std::string> agents_;
  std::map<std::string, std::string> roles_;
  io::Instant held_until_;
  std::map<std::string, int64_t> launches_;  // Of the jobs that wait.
  scheduler::RoomClient client_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_MESOS_ROOM_SHARING_H_
