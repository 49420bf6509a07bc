// Asks agents on which ports the instances of one service listen, and derives
// the service's PortRecord from their answers.
//
// A port is steady if the process has had it since its start, or for a minute.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_PORT_SURVEY_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_PORT_SURVEY_H_

#include <map>
#include <optional>
#include <string>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/rules/verdict.h"

namespace quorate::volumes {
class Answer;
}

namespace quorate::marathon {

class CallQueue;

// The id of a question is this, and the id of the task.
inline constexpr char kPortQuestion[] = "sockets ";

// A project keeps ten versions.
inline constexpr size_t kMaxPortRecords = 12;

// Null if there is none.
const PortRecord* FindPortRecord(const Workload& workload, Version config);

class PortSurvey {
 public:
  // What is known of the present process of an instance.
  struct Process {
    int restarts = 0;
    InstanceObservation::Sockets sockets = InstanceObservation::kUnanswered;
    bool image_has_check = false;
    // The agent has listed the ports after the minimum uptime.
    bool has_lasted = false;
    std::map<int, io::Instant> steady_from;  // By open port.
    std::optional<io::Instant> asked_at;
    std::optional<io::Instant> unanswered_since;
    int errors = 0;
  };

  PortSurvey(Context& context, CallQueue& calls)
      : context_(context), calls_(calls) {}

  const Process& Of(const Instance& instance) const;
  // Does nothing if the last question is much younger than `interval`.
  void Ask(const Instance& instance, io::Duration interval);
  void OnAnswer(Instance& instance, const volumes::Answer& answer);
  // Forgets the instances that have ended, and stores what the others show.
  void Update(Workload& workload);

 private:
  Process& Present(const Instance& instance);
  std::optional<PortRecord> Summarize(const Workload& workload) const;

  Context& context_;
  CallQueue& calls_;
  std::map<std::string, Process> processes_;  // By task id.
  // The record lacks a port while a restarted process has yet to open it. This
  // keeps each steady port until a process closes it.
  PortRecord ever_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_PORT_SURVEY_H_
