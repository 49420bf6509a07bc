#include <chrono>
#include <functional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/framework_host/framework_host.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/http/api.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/views/app_metrics.h"
#include "core/marathon/views/metrics.h"
#include "core/monitoring/exposition.h"

namespace quorate::marathon {
namespace {

// Adds the metrics that depend on the caller of AddLocalRoutes.
using AddMetrics = std::function<void(MetricValues&)>;

MetricValues CollectValues(const framework_host::FrameworkHost& host,
                           const Api* api, const AddMetrics& add_more) {
  MetricValues metrics = api != nullptr ? api->Metrics() : MetricValues();
  metrics["marathon.leader.gauge"] = api != nullptr ? 1 : 0;
  metrics.try_emplace("marathon.leadership.duration.gauge.seconds", 0);
  for (const auto& [name, value] : host.metrics()) {
    metrics[absl::StrCat("marathon.",
                         absl::StrReplaceAll(name, {{"/", "."}}))] = value;
  }
  // A snapshot is what frees the space of old records.
  metrics["marathon.persistence.gc.runs.counter"] =
      metrics["marathon.store.snapshots"];
  add_more(metrics);
  return metrics;
}

MetricRates CollectRates(const Api* api) {
  MetricRates rates = api != nullptr ? api->Rates() : MetricRates();
  // Old versions are deleted with each change, so these phases never run.
  rates.timers["marathon.persistence.gc.scan.duration.timer.seconds"];
  rates.timers["marathon.persistence.gc.compaction.duration.timer.seconds"];
  return rates;
}

http::Response MetricsResponse(const framework_host::FrameworkHost& host,
                               const Api* api, const AddMetrics& add_more,
                               bool prometheus) {
  const MetricValues values = CollectValues(host, api, add_more);
  const MetricRates rates = CollectRates(api);
  if (!prometheus) return http::Response::Json(MetricsJson(values, rates));
  return monitoring::ExpositionResponse(
      MetricsPrometheus(values, rates) +
      (api != nullptr ? AppMetrics(api->engine().state()) + api->BackupMetrics()
                      : ""));
}

void AddRoutesWith(framework_host::FrameworkHost& host,
                   const std::function<const Api*()>& current,
                   const AddMetrics& add_more) {
  const auto add = [&](absl::string_view path, rights::Need need,
                       auto respond) {
    host.AddLocalRoute(
        "GET", path,
        [respond](const http::Request&, http::Responder to) {
          to.Send(respond());
        },
        need);
  };
  host.AddReportRoute("/v2/quorate/balancers/");
  add("/ping", rights::kAnyone,
      [] { return http::Response::Text(200, "pong"); });
  add("/config", rights::kAdministerAll, [&host] {
    return ObjectResponse([&](ObjectWriter& out) {
      for (const auto& [name, value] : host.options().flags) {
        out.Put(name, value);
      }
    });
  });
  for (const bool prometheus : {false, true}) {
    host.AddLocalRoute(
        "GET", prometheus ? "/metrics/prometheus" : "/metrics",
        [=, &host](const http::Request& request, http::Responder to) {
          to.Send(
              MetricsResponse(host, current(), add_more,
                              prometheus || monitoring::IsScraper(request)));
        },
        rights::kMonitorAll);
  }
}

}  // namespace

void AddLocalRoutes(framework_host::FrameworkHost& host,
                    std::function<const Api*()> current) {
  AddRoutesWith(host, current, [](MetricValues&) {});
}

void AddLocalRoutes(framework_host::FrameworkHost& host, io::Clock& clock,
                    std::function<const Api*()> current) {
  AddRoutesWith(
      host, current, [&clock, start = clock.Now()](MetricValues& out) {
        out["marathon.uptime.gauge.seconds"] =
            std::chrono::duration<double>(clock.Now() - start).count();
      });
}

}  // namespace quorate::marathon
