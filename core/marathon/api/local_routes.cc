#include <chrono>
#include <functional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/framework/host/framework_host.h"
#include "core/marathon/api/api.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/views/app_metrics.h"
#include "core/marathon/http/views/metrics.h"
#include "core/protocol/monitoring/exposition.h"

namespace quorate::marathon {
namespace {

MetricValues CollectValues(const framework_host::FrameworkHost& host,
                           const Api* api, io::Duration uptime) {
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
  metrics["marathon.uptime.gauge.seconds"] =
      std::chrono::duration<double>(uptime).count();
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
                               const Api* api, io::Duration uptime,
                               bool prometheus) {
  const MetricValues values = CollectValues(host, api, uptime);
  const MetricRates rates = CollectRates(api);
  if (!prometheus) return http::Response::Json(MetricsJson(values, rates));
  return monitoring::ExpositionResponse(
      MetricsPrometheus(values, rates) +
      (api != nullptr ? AppMetrics(api->engine().state()) + api->BackupMetrics()
                      : ""));
}

}  // namespace

void AddLocalRoutes(framework_host::FrameworkHost& host, io::Clock& clock,
                    const std::function<const Api*()>& current) {
  const io::Instant start = clock.Now();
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
        [=, &host, &clock](const http::Request& request, http::Responder to) {
          to.Send(
              MetricsResponse(host, current(), clock.Now() - start,
                              prometheus || monitoring::IsScraper(request)));
        },
        rights::kMonitorAll);
  }
}

}  // namespace quorate::marathon
