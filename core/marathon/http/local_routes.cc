#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/framework_host/framework_host.h"
#include "core/marathon/http/api.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/views/metrics.h"

namespace quorate::marathon {
namespace {

MetricValues Collect(const framework_host::FrameworkHost& host,
                     const Api* api) {
  MetricValues metrics = api != nullptr ? api->Metrics() : MetricValues();
  metrics["marathon.leader.gauge"] = api != nullptr ? 1 : 0;
  for (const auto& [name, value] : host.metrics()) {
    metrics[absl::StrCat("marathon.",
                         absl::StrReplaceAll(name, {{"/", "."}}))] = value;
  }
  return metrics;
}

}  // namespace

void AddLocalRoutes(framework_host::FrameworkHost& host,
                    std::function<const Api*()> current) {
  const auto add = [&](absl::string_view path, auto respond) {
    host.AddLocalRoute("GET", path,
                       [respond](const http::Request&, http::Responder to) {
                         to.Send(respond());
                       });
  };
  add("/ping", [] { return http::Response::Text(200, "pong"); });
  add("/config", [&host] {
    return ObjectResponse([&](ObjectWriter& out) {
      for (const auto& [name, value] : host.options().flags) {
        out.Put(name, value);
      }
    });
  });
  add("/metrics", [&host, current] {
    return http::Response::Json(MetricsJson(Collect(host, current())));
  });
  add("/metrics/prometheus", [&host, current = std::move(current)] {
    return http::Response::Ok(MetricsPrometheus(Collect(host, current())),
                              "text/plain; version=0.0.4; charset=utf-8");
  });
}

}  // namespace quorate::marathon
