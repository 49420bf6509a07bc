// The agent's HTTP endpoints, except for the executor API.

#ifndef QUORATE_CORE_AGENT_HTTP_ENDPOINTS_H_
#define QUORATE_CORE_AGENT_HTTP_ENDPOINTS_H_

#include <functional>
#include <string>

#include "core/agent/containerizer/containerizer.h"
#include "core/agent/http/meter.h"
#include "core/agent/http/usage_history.h"
#include "core/agent/http/usage_metrics.h"
#include "core/agent/http/views.h"
#include "core/agent/nested/nested_api.h"
#include "core/base/files/files.h"
#include "core/base/http/router.h"
#include "core/base/metrics/metrics.h"
#include "core/protocol/api/media.h"
#include "core/protocol/monitoring/monitoring.h"

namespace quorate::agent {

class Endpoints {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    io::Clock& clock;
    Containerizer& containerizer;
    NestedApi& nested;
    files::Files& files;
    metrics::Metrics& metrics;
    std::function<Snapshot()> snapshot;
    // True while the agent recovers. Most endpoints then answer 503.
    std::function<bool()> recovering;
    UsageMeter::Host host = {};
  };

  explicit Endpoints(Context context)
      : context_(std::move(context)), logging_(context_.clock) {}

  void AddRoutes(http::Router& router);
  // Takes the calls whose bodies are streams, which no router sees.
  void AddStreamedCalls(http::Server& server);

 private:
  using Call = mesos::v1::agent::Call;
  using Response = mesos::v1::agent::Response;

  void Add(http::Router& router, const std::string& path,
           std::function<std::string()> body);
  void AddMonitoringRoutes(http::Router& router);
  void HandleApi(const http::Request& request, http::Responder responder);
  // False for a call that is not implemented.
  bool Answer(const Call& call, Response* response) const;
  // Answers a call whose answer depends on the caller.
  bool AnswerView(const Call& call, const auth::ViewFilter& filter,
                  Response* response) const;
  void ListFiles(const std::string& path, api::MediaType media,
                 http::Responder responder);
  void ReadFile(const Call::ReadFile& call, api::MediaType media,
                http::Responder responder);

  const Context context_;
  monitoring::LoggingLevel logging_;
  UsageMetrics usage_;
  const std::function<const Workload&()> workload_ =
      [this]() -> const Workload& { return context_.snapshot().workload; };
  UsageMeter meter_{context_.clock, context_.containerizer, workload_,
                    context_.host};
  UsageHistory usage_history_{context_.clock, context_.containerizer, workload_,
                              meter_};
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_HTTP_ENDPOINTS_H_
