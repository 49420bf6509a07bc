// The names of core/launch_spec/log_parameters.h in the namespace `agent`.

#ifndef QUORATE_CORE_AGENT_DOCKER_LOG_PARAMETERS_H_
#define QUORATE_CORE_AGENT_DOCKER_LOG_PARAMETERS_H_

#include "core/launch_spec/log_parameters.h"

namespace quorate::agent {

using launch_spec::AddLogOption;
using launch_spec::CheckLogOptions;
using launch_spec::ExpandLogTag;
using launch_spec::LogParameters;
using launch_spec::SetLogDriver;
using launch_spec::SyslogAddress;

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_DOCKER_LOG_PARAMETERS_H_
