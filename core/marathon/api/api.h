// Marathon's HTTP API for one term of leadership.
//
// The Api routes a request to a handler (routes.h), which reads or changes
// the engine's state at once, and sends the response when that state is
// durable.

#ifndef QUORATE_CORE_MARATHON_API_API_H_
#define QUORATE_CORE_MARATHON_API_API_H_

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/definitions/spec/rules.h"
#include "core/framework/host/framework.h"  // IWYU pragma: export
#include "core/marathon/http/views/metrics.h"
#include "core/security/rights/caller.h"
#include "io/clock.h"

namespace quorate::marathon {

struct Call;
class Engine;
class EventStream;
struct IngressParts;
struct OperationParts;
struct ProjectParts;
class RequestMetrics;
struct VolumeParts;
class WarningCache;

struct Features {
  VolumeParts& volumes;
  OperationParts& operations;
  ProjectParts& projects;
  IngressParts& ingress;
};

struct ApiOptions {
  SpecRules rules;
  size_t event_stream_max_outstanding_messages = 1024;
};

class Api {
 public:
  // The references outlive the Api. The engine must be destroyed right after
  // it, without running its pending WhenDurable callbacks.
  Api(Engine& engine, Features features, framework_host::FrameworkHost& host,
      io::Clock& clock, ApiOptions options);
  ~Api();

  void Serve(http::Request request, http::Responder responder);

  // The engine's metrics and those of the API.
  std::map<std::string, double> Metrics() const;
  // The series of each volume's backups, in Prometheus' format.
  std::string BackupMetrics() const;
  MetricRates Rates() const;
  const Engine& engine() const { return engine_; }

 private:
  struct HeldLookup {
    std::string key;
    std::function<void()> answer;
    io::Timer timer;
  };

  // With the parameter waitMs, a lookup is answered when the agents have
  // answered, or after that time.
  void ServeLookup(const http::Request& request, const std::string& path,
                   http::Responder responder);
  void ReleaseLookups();
  void Answer(const http::Request& request, const std::string& path,
              http::Responder responder);
  http::Response Handle(const http::Request& request, const std::string& path);
  // The call has no id, query or body yet.
  Call NewCall(const http::Request& request, rights::Caller caller,
               std::set<std::string>& affected);
  std::string ReportProblems(const std::string& question);

  Engine& engine_;
  const Features features_;
  framework_host::FrameworkHost& host_;
  io::Clock& clock_;
  const ApiOptions options_;
  const std::unique_ptr<EventStream> events_;
  const std::unique_ptr<RequestMetrics> requests_;
  const std::unique_ptr<WarningCache> warnings_;
  const io::Instant elected_at_ = clock_.Now();
  std::list<HeldLookup> held_lookups_;
};

// The method and the pattern of each route of the leader, in the order of
// matching. route.h describes the patterns.
std::vector<std::pair<absl::string_view, absl::string_view>> ApiRoutes();

// Adds the routes that every instance answers itself: /ping, /config, /metrics
// and /metrics/prometheus. `current` returns null unless this instance leads.
void AddLocalRoutes(framework_host::FrameworkHost& host, io::Clock& clock,
                    const std::function<const Api*()>& current);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_API_API_H_
