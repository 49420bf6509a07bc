// `mesos status`: judges each part of a cluster, for one screen.

#ifndef QUORATE_CORE_CLI_STATUS_STATUS_VIEW_H_
#define QUORATE_CORE_CLI_STATUS_STATUS_VIEW_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/json/value.h"
#include "core/cli/survey.h"
#include "core/cli/views.h"
#include "core/coordination/election/ensemble_survey.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/quorum.h"

namespace quorate::answers {
class AppList;
class BalancerList;
}  // namespace quorate::answers

namespace quorate::cli {

struct Part {
  std::string name;
  Health health = Health::kHealthy;
  std::string summary;
  Lines details = {};  // Each problem, with its remedy.
  // Nothing fails, but the user has not set all of it up. The text then does
  // not call it healthy, and the exit status does not change.
  bool is_partial = false;
};

// For a part that could not be asked.
Part UnavailablePart(std::string name, const absl::Status& error);

Part MastersPart(const std::vector<StatusReport>& reports);
// `silent` names the servers that grant no session.
Part ZooKeeperPart(size_t servers, const std::vector<std::string>& silent);
// Also names the servers that are not of the ensemble that has `anchor`.
Part ZooKeeperPart(const std::vector<std::string>& servers,
                   const election::ServerViews& views,
                   const std::string& anchor);
// Says so if the metrics could not be read.
Part AgentsPart(const State& state, const client::MasterMetrics& metrics,
                const absl::Status& metrics_error);
Part FrameworkPart(std::string name, const client::ReplicaList& replicas);
Part BalancersPart(const answers::BalancerList& answer);

// These add the apps or jobs that need attention. They are the users' concern,
// and leave the health as it is.
void AddApps(const answers::AppList& apps, Part& part);
void AddJobs(const client::JobSummaryList& jobs, Part& part);
// Degrades a framework that the leading master lists as disconnected.
void CheckSubscription(const State& state, Part& part);

Health WorstHealth(const std::vector<Part>& parts);
Lines StatusLines(const std::vector<Part>& parts);
std::string StatusJson(const std::vector<Part>& parts);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_STATUS_STATUS_VIEW_H_
