// The agent's containers and their usage, as its endpoints show them.

#ifndef QUORATE_CORE_AGENT_HTTP_CONTAINER_VIEWS_H_
#define QUORATE_CORE_AGENT_HTTP_CONTAINER_VIEWS_H_

#include <string>

#include "core/agent/containerizer/containerizer.h"
#include "core/agent/state/model.h"
#include "core/protocol/api/agent.pb.h"
#include "core/security/auth/view_filter.h"

namespace quorate::agent {

bool MayViewContainer(const Executor& executor, const Framework& framework,
                      const auth::ViewFilter& filter);

// GET /containers. With a `container_id` that is not empty, only that one.
std::string ContainersJson(const Workload& workload,
                           const Containerizer& containerizer,
                           const std::string& container_id,
                           const auth::ViewFilter& filter = {});

// GET /monitor/statistics
std::string StatisticsJson(const Workload& workload,
                           const Containerizer& containerizer,
                           const auth::ViewFilter& filter = {});

// GET_CONTAINERS
void FillContainers(const Workload& workload,
                    const Containerizer& containerizer, bool show_nested,
                    mesos::v1::agent::Response::GetContainers* answer,
                    const auth::ViewFilter& filter = {});

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_HTTP_CONTAINER_VIEWS_H_
