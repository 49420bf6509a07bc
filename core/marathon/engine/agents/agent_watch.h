// Keeps State::agents up to date. Offers alone cannot, since a full agent makes
// none and an idle Marathon gets none, so this also asks for the master's list.

#ifndef QUORATE_CORE_MARATHON_ENGINE_AGENTS_AGENT_WATCH_H_
#define QUORATE_CORE_MARATHON_ENGINE_AGENTS_AGENT_WATCH_H_

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/protocol/api/scheduler.pb.h"
#include "core/protocol/volumes/messages.pb.h"
#include "core/protocol/wire/agent_list.pb.h"

namespace quorate::marathon {

class AgentWatch {
 public:
  // The pause between two lists grows with their cost. It is kIdleFactor times
  // as long unless the watch is eager.
  static constexpr io::Duration kPause = std::chrono::seconds(2);
  static constexpr io::Duration kPausePerAgent = std::chrono::milliseconds(2);
  static constexpr int kIdleFactor = 5;
  // A master that has named no suspects by then does not have that extension.
  static constexpr io::Duration kTimeForSuspects = std::chrono::seconds(15);

  class Listener {
   public:
    virtual ~Listener() = default;
    // Any field of a KnownAgent, or is_current(), may have changed.
    virtual void OnAgentsChanged() = 0;
    // `any_returned` is true if an agent is no longer suspected.
    virtual void OnSuspectsChanged(bool any_returned) = 0;
  };

  // The table starts with the agents of the stored instances.
  AgentWatch(Context& context, CallQueue& calls, Listener& listener);

  // Asks for the list now. Calls `done` after the answer, or after kPause
  // without one.
  void Refresh(std::function<void()> done);
  void SetEager(bool eager);
  // True if this subscription has had a list since the watch became eager.
  bool is_current() const { return current_; }

  void OnSubscribed();
  void OnDisconnected();
  void OnOffers(const mesos::v1::scheduler::Event::Offers& offers);
  void OnList(const wire::AgentList& list);
  // See core/protocol/wire/suspected_agents.h.
  void OnSuspects(const std::string& ids);
  // `report` names the agents that may hold data, also the unreachable ones.
  void OnHolders(const volumes::Report& report);

 private:
  void Ask();
  void EndRefresh();
  void UnlistAll();
  // `entry` is an Offer, or an entry of the list.
  template <typename Entry>
  KnownAgent& Put(const Entry& entry, bool listed);

  Context& context_;
  CallQueue& calls_;
  Listener& listener_;
  AgentTable& table_;
  bool eager_ = false;
  bool current_ = false;
  int list_size_ = 0;
  io::Instant asked_at_;
  io::Timer next_question_;
  std::vector<std::function<void()>> refreshes_;
  io::Timer refresh_limit_;
  io::Timer suspects_limit_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_AGENTS_AGENT_WATCH_H_
