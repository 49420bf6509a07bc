// Pure functions that turn the agent's state into JSON and into the messages of
// the operator API.

#ifndef QUORATE_CORE_AGENT_HTTP_VIEWS_H_
#define QUORATE_CORE_AGENT_HTTP_VIEWS_H_

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/agent/state/model.h"
#include "core/agent/state/options.h"
#include "core/base/metrics/metrics.h"
#include "core/protocol/api/agent.pb.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resources.h"
#include "core/security/auth/view_filter.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::agent {

struct Snapshot {
  const AgentOptions& options;
  const mesos::v1::AgentInfo& info;
  const Workload& workload;
  io::Endpoint self;
  io::WallTime start_time;
  std::string master_hostname;  // Empty when no master leads.
  // The total with reservations and volumes. If null, `info` supplies it.
  const Resources* total = nullptr;
  const std::deque<mesos::v1::Operation>* operations = nullptr;
  const DrainRecord* drain = nullptr;  // Null unless the agent drains.
};

// Returns the agent's capabilities, by their names in AgentInfo::Capability.
const std::vector<std::string>& Capabilities();

// GET /state
std::string StateJson(const Snapshot& snapshot,
                      const auth::ViewFilter& filter = {});
// GET /flags
std::string FlagsJson(const std::map<std::string, std::string>& flags);
// GET /version
std::string VersionJson();

// Answers of POST /api/v1.
void FillTasks(const Workload& workload,
               mesos::v1::agent::Response::GetTasks* answer,
               const auth::ViewFilter& filter = {});
void FillExecutors(const Workload& workload,
                   mesos::v1::agent::Response::GetExecutors* answer,
                   const auth::ViewFilter& filter = {});
void FillFrameworks(const Workload& workload,
                    mesos::v1::agent::Response::GetFrameworks* answer,
                    const auth::ViewFilter& filter = {});
void FillAgent(const Snapshot& snapshot,
               mesos::v1::agent::Response::GetAgent* answer,
               const auth::ViewFilter& filter);
void FillOperations(const Snapshot& snapshot,
                    mesos::v1::agent::Response::GetOperations* answer,
                    const auth::ViewFilter& filter);

// Gauges over the workload and the agent's resources. All arguments outlive
// `metrics`' last snapshot.
void AddGauges(const Workload& workload, const Resources& total,
               metrics::Metrics* metrics);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_HTTP_VIEWS_H_
