// The public names of core/cli/commands/names.h.

#ifndef QUORATE_PROD_CMD_MESOS_NAMES_H_
#define QUORATE_PROD_CMD_MESOS_NAMES_H_

#include "core/cli/commands/names.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

inline void ListNames(Session& session) { cli::commands::ListNames(session); }
using cli::commands::ExpandServiceName;
using cli::commands::FetchRuns;
using cli::commands::FetchTasks;
using cli::commands::FindApp;
using cli::commands::FindJob;
using cli::commands::FindWorkload;
using cli::commands::SelectAtFrameworks;
using cli::commands::SelectAtMasters;

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_NAMES_H_
