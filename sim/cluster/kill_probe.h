// Checks that a kill takes effect when it arrives while the task's agent is
// disconnected. The probe keeps a few long tasks running and sends one KILL,
// never repeated, when the leader has lost the connection to the agent of one
// of them.
//
// The master must deliver that kill once the agent is back. That duty lapses
// if the leader changes, the agent is removed, or the new connection breaks
// too.

#ifndef QUORATE_SIM_CLUSTER_KILL_PROBE_H_
#define QUORATE_SIM_CLUSTER_KILL_PROBE_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "sim/cluster/scripted_framework.h"

namespace quorate::sim {

class KillProbe final : public ScriptedFramework {
 public:
  using ScriptedFramework::ScriptedFramework;

  // Call this after every event of the world.
  void AfterEvent();

  // Kills that were stored by the master and then ended their task.
  int kills_delivered() const { return kills_delivered_; }

  std::string Unsettled() override;

 private:
  struct Kill {
    enum class Phase {
      kSent,    // The master may not have read it.
      kStored,  // The master read it while the agent was disconnected.
      kDue,     // The agent is connected again.
    };
    std::string task_id;
    MasterNode* master = nullptr;
    uint64_t epoch = 0;
    Phase phase = Phase::kSent;
  };

  bool OnOffer(const mesos::v1::Offer& offer) override;
  void OnUpdate(const mesos::v1::TaskStatus& status) override;
  void KillIfDisconnected();
  void Follow();
  void Lapse(const char* reason);

  std::set<std::string> running_;  // Tasks for which no kill was sent.
  std::optional<Kill> kill_;
  io::Instant next_launch_;
  io::Instant next_look_;
  int launched_ = 0;
  int kills_delivered_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_KILL_PROBE_H_
