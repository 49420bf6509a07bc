// The routes and calls that describe the master's process rather than the
// cluster: health, version, flags, metrics and logging level.

#ifndef QUORATE_CORE_MASTER_HTTP_PROCESS_ROUTES_H_
#define QUORATE_CORE_MASTER_HTTP_PROCESS_ROUTES_H_

#include "core/protocol/monitoring/monitoring.h"

namespace quorate::master {

struct Context;
class Dispatch;

class ProcessRoutes {
 public:
  ProcessRoutes(Context& context, Dispatch& dispatch);

 private:
  void AddRoutes(Dispatch& dispatch);
  void AddReadCalls(Dispatch& dispatch);
  void AddLoggingCalls(Dispatch& dispatch);

  Context& context_;
  monitoring::LoggingLevel logging_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_PROCESS_ROUTES_H_
