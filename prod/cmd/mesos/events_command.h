// `mesos events`, and the search of `mesos logs --previous`.

#ifndef QUORATE_PROD_CMD_MESOS_EVENTS_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_EVENTS_COMMAND_H_

#include <string>
#include <vector>

#include "core/client/events.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

void ShowEvents(Session& session);

// The ended tasks in the history of an app, a pod or a job, which may have been
// deleted, oldest first. NotFound if there is none.
absl::StatusOr<std::vector<client::PastEvent>> FetchEndedTasks(
    Session& session, const std::string& name);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_EVENTS_COMMAND_H_
