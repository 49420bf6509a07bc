// The API's views of deployments, of dry runs and of the launch queue.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_DEPLOYMENTS_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_DEPLOYMENTS_H_

#include <optional>

#include "core/definitions/json/object.h"
#include "core/marathon/http/views/warnings.h"
#include "core/marathon/state/state.h"
#include "io/clock.h"

namespace quorate::answers {
class Canary;
}  // namespace quorate::answers

namespace quorate::marathon {

void WriteStep(const Step& step, ObjectWriter& out);

// No value unless a deployment with canaries locks `workload`.
std::optional<answers::Canary> CanaryOf(const Workload& workload);

// An item of GET /v2/deployments.
void WriteDeployment(const State& state, const Deployment& deployment,
                     ObjectWriter& out);

// What `change`, which has not been applied, would do.
void WriteDryRun(const State& state, const Change& change, ObjectWriter& out);
// Writes the dry run for a caller that has the change's warnings already.
void WriteDryRun(const State& state, const Change& change,
                 const WarningsById& warnings, ObjectWriter& out);

struct QueueEmbeds {
  bool offers = false;
  // Each offer lists the constraints that its agent fails.
  bool constraints = false;
};

// An item of GET /v2/queue. `workload` has a queue entry.
void WriteQueueItem(const Workload& workload, io::Instant now,
                    QueueEmbeds embeds, ObjectWriter& out);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_DEPLOYMENTS_H_
