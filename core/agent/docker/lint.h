// The names of core/launch_spec/lint.h in the namespace `agent`.

#ifndef QUORATE_CORE_AGENT_DOCKER_LINT_H_
#define QUORATE_CORE_AGENT_DOCKER_LINT_H_

#include "core/launch_spec/lint.h"

namespace quorate::agent {

using launch_spec::LintDockerParameters;
using launch_spec::LintUri;

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_DOCKER_LINT_H_
