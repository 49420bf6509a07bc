// What the connections of one server share.

#ifndef QUORATE_CORE_BASE_HTTP_SERVER_CONTEXT_H_
#define QUORATE_CORE_BASE_HTTP_SERVER_CONTEXT_H_

#include <functional>
#include <memory>
#include <optional>

#include "core/base/budget/memory_budget.h"
#include "core/base/http/server.h"
#include "io/clock.h"

namespace quorate::http {

// Lives as long as one of them, so that a handler may destroy the server.
struct ServerContext {
  io::Clock& clock;
  const ServerOptions options;
  const Handler handler;
  bool stopped = false;  // The server is gone.
  std::function<bool(const Request&)> wants_streamed_body;
  StreamingHandler streaming_handler;
  std::function<bool(const Request&)> is_executor_request;
  std::function<std::optional<Response>(const Request&)> check_head;
  const std::shared_ptr<MemoryBudget> request_budget =
      std::make_shared<MemoryBudget>(options.max_total_request_bytes);
  const std::shared_ptr<MemoryBudget> response_budget =
      std::make_shared<MemoryBudget>(options.max_total_response_bytes);
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_SERVER_CONTEXT_H_
