// The views below /v2/quorate, which Marathon does not have: the state of an
// app, a pod or a deployment in a few fields, with the reason why it waits.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_PROGRESS_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_PROGRESS_H_

#include <optional>
#include <string>
#include <vector>

#include "core/marathon/engine/engine.h"
#include "core/marathon/http/views/warnings.h"
#include "io/clock.h"

namespace quorate::answers {
class AppSummary;
class DeploymentProgress;
class Verdict;
}  // namespace quorate::answers

namespace quorate::marathon {

// `floating_ip` is the address that the load balancers share, or empty.
void WriteSummary(const Engine& engine, const std::string& floating_ip,
                  const Workload& workload, io::Instant now,
                  const WarningsById& warnings, answers::AppSummary& out);

// The actions that the deployment waits for. With `since`, it leaves out those
// that have finished or await a dependency, and have not changed from then on.
std::vector<const Action*> ActionsToShow(const Engine& engine,
                                         const Deployment& deployment,
                                         std::optional<io::WallTime> since);

answers::DeploymentProgress DescribeProgress(
    const Engine& engine, const std::string& floating_ip,
    const Deployment& deployment, const std::vector<const Action*>& actions,
    io::Instant now, const WarningsById& warnings);

answers::DeploymentProgress DescribeOutcome(const DeploymentOutcome& outcome);

struct ServiceVerdict;
answers::Verdict DescribeVerdict(const ServiceVerdict& verdict);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_PROGRESS_H_
