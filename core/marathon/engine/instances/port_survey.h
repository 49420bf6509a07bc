// Asks agents on which ports the instances of one service listen, and derives
// the service's PortRecord from their answers.
//
// A port is steady if the process has had it since its start, or for a minute.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_PORT_SURVEY_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_PORT_SURVEY_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/context/inquiry.h"
#include "core/marathon/engine/rules/verdict.h"

namespace quorate::marathon {

// A question for the sockets of the instance's first task.
std::unique_ptr<Inquiry> NewSocketInquiry(
    Inquiries& inquiries, const Instance& instance,
    std::function<void(const volumes::Answer&)> on_answer);

// A project keeps ten versions.
inline constexpr size_t kMaxPortRecords = 12;

// Null if there is none.
const PortRecord* FindPortRecord(const Workload& workload, ConfigId config);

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
    std::unique_ptr<Inquiry> inquiry;        // Null until it is asked about.
    std::optional<io::Instant> unanswered_since;
    int errors = 0;
  };

  // `on_news` follows each answer, and may destroy this object.
  PortSurvey(Context& context, Inquiries& inquiries,
             std::function<void(const Workload&)> on_news)
      : context_(context),
        inquiries_(inquiries),
        on_news_(std::move(on_news)) {}

  const Process& Of(const Instance& instance) const;
  // Does nothing if the last question is much younger than `interval`.
  void Ask(const Instance& instance, io::Duration interval);
  // Forgets the instances that have ended, and stores what the others show.
  void Update(Workload& workload);

 private:
  void OnAnswer(const std::string& task_id, const volumes::Answer& answer);
  void Take(Instance& instance, const volumes::Answer& answer);
  Process& Present(const Instance& instance);
  std::optional<PortRecord> Summarize(const Workload& workload) const;

  Context& context_;
  Inquiries& inquiries_;
  std::function<void(const Workload&)> on_news_;
  std::map<std::string, Process> processes_;  // By task id.
  // The record lacks a port while a restarted process has yet to open it. This
  // keeps each steady port until a process closes it.
  PortRecord ever_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_PORT_SURVEY_H_
