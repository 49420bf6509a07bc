// The names of core/launch_spec/annotate.h in the namespace `agent`.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_ANNOTATE_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_ANNOTATE_H_

#include "core/launch_spec/annotate.h"

namespace quorate::agent {

using launch_spec::Annotate;

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_ANNOTATE_H_
