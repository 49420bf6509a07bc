// The names of core/launch_spec/uri.h in the namespace `agent`.

#ifndef QUORATE_CORE_AGENT_FETCHER_URI_H_
#define QUORATE_CORE_AGENT_FETCHER_URI_H_

#include "core/launch_spec/uri.h"

namespace quorate::agent {

using launch_spec::FetchItem;
using launch_spec::PlanFetch;
using launch_spec::RedactUri;

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_FETCHER_URI_H_
