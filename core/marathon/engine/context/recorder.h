// Describes what happens to apps, pods and their hosts in the lasting history.

#ifndef QUORATE_CORE_MARATHON_ENGINE_CONTEXT_RECORDER_H_
#define QUORATE_CORE_MARATHON_ENGINE_CONTEXT_RECORDER_H_

#include <cstddef>
#include <set>
#include <string>
#include <utility>

#include "core/framework/history/history.h"
#include "core/marathon/engine/context/context.h"

namespace mesos::v1 {
class TaskStatus;
}

namespace quorate::marathon {

// Quotes no command, variable or label, because they may hold passwords.
std::string DescribeUpgrade(const RunSpec& before, const RunSpec& after);

class Recorder {
 public:
  // Makes itself the recorder of `context`, which outlives it.
  explicit Recorder(Context& context) : context_(context) {
    context.recorder = this;
  }

  void Load(const store::State& state);
  history::History& history() { return history_; }
  // The principal whose request is being handled, or empty.
  void set_actor(std::string actor) { actor_ = std::move(actor); }

  void Add(history::Event event);
  void Add(const Instance& instance, const char* kind, std::string message);

  void OnEvent(const Event& event);
  void OnEvent(const Event& event, const Instance& instance);
  // `status` has been applied to `task`, whose condition was `before`.
  void OnStatus(const mesos::v1::TaskStatus& status, const Instance& instance,
                const Task& task, Condition before);
  void OnReachability(const Instance& instance, bool reachable);
  void OnExpunged(const Instance& instance);
  void OnAgentRemoved(const std::string& agent_id);

  // Hands the writes of this turn to the journal.
  void Flush();

 private:
  void OnDeploymentEnded(const Event& event);
  void AddEnd(const mesos::v1::TaskStatus& status, const Instance& instance,
              const Task& task, const char* kind, std::string message);
  void AddOfHost(const std::string& host, const char* kind,
                 std::string message);

  Context& context_;
  history::History history_;
  std::string actor_;
  // The agents that this term has recorded as unreachable.
  std::set<std::string> absent_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_CONTEXT_RECORDER_H_
