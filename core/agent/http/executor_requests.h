// Executors have no private key, so the agent's port cannot demand a client
// certificate from them. This limits what such a connection is good for.

#ifndef QUORATE_CORE_AGENT_HTTP_EXECUTOR_REQUESTS_H_
#define QUORATE_CORE_AGENT_HTTP_EXECUTOR_REQUESTS_H_

#include "core/base/http/message.h"

namespace quorate::agent {

// True for the executor API, and for the calls of the operator API that manage
// a nested container. Authentication and authorization still apply to them.
bool IsExecutorRequest(const http::Request& request);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_HTTP_EXECUTOR_REQUESTS_H_
