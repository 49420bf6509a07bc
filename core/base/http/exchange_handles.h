// The objects through which a handler reads and answers one request. They apply
// JSONP and gzip, and drop what they are given once the connection is gone.

#ifndef QUORATE_CORE_BASE_HTTP_EXCHANGE_HANDLES_H_
#define QUORATE_CORE_BASE_HTTP_EXCHANGE_HANDLES_H_

#include <memory>

#include "core/base/http/pipeline.h"
#include "core/base/http/server.h"
#include "core/base/http/server_context.h"

namespace quorate::http {

Responder NewResponder(std::shared_ptr<Exchange> exchange,
                       const std::shared_ptr<ServerContext>& context);

std::unique_ptr<RequestBody> NewRequestBody(std::shared_ptr<Exchange> exchange);

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_EXCHANGE_HANDLES_H_
