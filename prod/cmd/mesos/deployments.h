// The public names of core/cli/commands/deployments.h.

#ifndef QUORATE_PROD_CMD_MESOS_DEPLOYMENTS_H_
#define QUORATE_PROD_CMD_MESOS_DEPLOYMENTS_H_

#include "core/cli/commands/deployments.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

using cli::commands::ChangeFlags;
using cli::commands::ExitWith;
using cli::commands::FollowDeployment;
using cli::commands::ReportResult;
using cli::commands::RunDeployment;

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_DEPLOYMENTS_H_
