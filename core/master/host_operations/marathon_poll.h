// Repeats one step's request to the Marathons, and holds their latest reports.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_MARATHON_POLL_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_MARATHON_POLL_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/master/host_operations/host_operation.pb.h"
#include "core/master/state/context.h"
#include "core/protocol/wire/evacuation.pb.h"

namespace quorate::master {

// Whether the framework speaks core/protocol/wire.
bool AnswersEvacuations(const Framework& framework);
// The ids of all Marathons, including those that are away.
std::set<std::string> AllMarathons(const Cluster& cluster);

class MarathonPoll {
 public:
  using Action = wire::EvacuationRequest::Action;

  struct Reports {
    std::map<std::string, wire::EvacuationReport> by_framework;
    // The name and id of a Marathon without a recent report, or empty.
    std::string silent;
  };

  explicit MarathonPoll(Context& context) : context_(context) {}

  // Sends the request wherever it is due. Returns Unimplemented if one of the
  // frameworks is the original Marathon, which cannot answer.
  absl::StatusOr<Reports> Ask(const HostOperation& operation, Action action,
                              const std::set<std::string>& framework_ids);
  // Returns false if the report answers no request of this poll.
  bool OnReport(const std::string& framework_id,
                const wire::EvacuationReport& report);

 private:
  struct Exchange {
    std::optional<io::Instant> asked;
    std::optional<io::Instant> answered;
    wire::EvacuationReport report;
  };

  Context& context_;
  const uint64_t id_ = context_.environment.random().Next();
  std::map<std::string, Exchange> exchanges_;  // By framework id.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_MARATHON_POLL_H_
