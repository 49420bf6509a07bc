#include "core/chronos/chronos.h"

#include <glog/logging.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/writer.h"
#include "core/chronos/http/api.h"
#include "core/chronos/http/notifier.h"
#include "core/chronos/leader.h"
#include "core/chronos/metrics.h"
#include "core/framework/host/framework_host.h"
#include "core/protocol/monitoring/exposition.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::chronos {
namespace {

// The part of Chronos that outlives terms: the local routes, the counters and
// the queue of notifications.
class Chronos final : public framework_host::Framework {
 public:
  Chronos(io::Environment& environment, framework_host::FrameworkHost& host,
          ChronosOptions options)
      : environment_(environment), host_(host), options_(std::move(options)) {
    if (options_.webhook) {
      notifier_.emplace(environment.clock(),
                        io::WithoutTls(environment.network()),
                        *options_.webhook);
    }
    AddRoute("/ping", &Chronos::Ping, rights::kAnyone);
    for (const bool prometheus : {false, true}) {
      host_.AddLocalRoute(
          "GET", prometheus ? "/metrics/prometheus" : "/metrics",
          [this, prometheus](const http::Request& request, http::Responder to) {
            to.Send(Metrics(prometheus || monitoring::IsScraper(request)));
          },
          rights::kMonitorAll);
    }
    AddRoute("/isMaster", &Chronos::IsLeader, rights::kMonitorSome);
    for (const char* prefix : {"", "/scheduler", "/v1/scheduler"}) {
      AddRoute(absl::StrCat(prefix, "/leader"), &Chronos::LeaderAddress,
               rights::kMonitorSome);
    }
  }

  absl::StatusOr<std::unique_ptr<framework_host::Leader>> Lead(
      const framework_host::Term& term) override {
    auto leader = std::make_unique<Leader>(
        Leader::Process{environment_, host_, options_, counters_,
                        notifier_ ? &*notifier_ : nullptr},
        term.store);
    RETURN_IF_ERROR(leader->Start());
    return leader;
  }

  std::unique_ptr<framework_host::Leader> View(io::Environment& frozen,
                                               store::Store& copy) override {
    auto view = std::make_unique<Leader>(
        Leader::Process{frozen, host_, options_, view_counters_, nullptr},
        copy);
    const absl::Status started = view->Start();
    if (started.ok()) return view;
    LOG(ERROR) << "cannot read the stored state: " << started;
    return nullptr;
  }

  http::Response Error(int status, absl::string_view message) const override {
    return ErrorResponse(status, message);
  }

 private:
  void AddRoute(absl::string_view path,
                http::Response (Chronos::*answer)() const, rights::Need need) {
    host_.AddLocalRoute(
        "GET", path,
        [this, answer](const http::Request&, http::Responder responder) {
          responder.Send((this->*answer)());
        },
        need);
  }

  http::Response Ping() const { return http::Response::Text(200, "pong\n"); }

  http::Response IsLeader() const {
    return http::Response::Json(host_.leader() != nullptr ? "true" : "false");
  }

  http::Response LeaderAddress() const {
    const std::optional<std::string> address = host_.leader_address();
    if (!address) return ErrorResponse(503, "no leader is elected; try again");
    std::string text;
    json::JsonWriter out(&text);
    out.StartObject().Key("leader").String(*address).EndObject();
    return http::Response::Json(std::move(text));
  }

  std::map<std::string, double> Gauges() const {
    std::map<std::string, double> gauges = host_.metrics();
    auto* const leader = static_cast<Leader*>(host_.leader());
    gauges["chronos/leader"] = leader != nullptr;
    if (leader == nullptr) return gauges;
    JobTable& table = leader->engine().table();
    gauges["chronos/subscribed"] = leader->subscribed();
    gauges["chronos/jobs"] = static_cast<double>(table.jobs().size());
    gauges["chronos/jobs_waiting_for_offers"] =
        static_cast<double>(table.agenda().queue().size());
    return gauges;
  }

  http::Response Metrics(bool prometheus) const {
    const ProcessMetrics metrics{
        .gauges = Gauges(),
        .counters = {{"chronos/notifications_dropped",
                      notifier_ ? notifier_->dropped() : 0},
                     {"chronos/runs_failed", counters_.failed},
                     {"chronos/runs_killed", counters_.killed},
                     {"chronos/runs_lost", counters_.lost},
                     {"chronos/runs_missed", counters_.missed},
                     {"chronos/runs_succeeded", counters_.succeeded},
                     {"chronos/tasks_launched", counters_.launched}}};
    if (!prometheus) return http::Response::Json(MetricsJson(metrics));
    auto* const leader = static_cast<Leader*>(host_.leader());
    return monitoring::ExpositionResponse(
        MetricsPrometheus(metrics) +
        (leader != nullptr ? JobMetrics(leader->engine().table().jobs()) : ""));
  }

  io::Environment& environment_;
  framework_host::FrameworkHost& host_;
  const ChronosOptions options_;
  Counters counters_;
  Counters view_counters_;  // What a view does is not published.
  std::optional<Notifier> notifier_;
};

}  // namespace

framework_host::FrameworkFactory NewFactory(ChronosOptions options) {
  return [options = std::move(options)](io::Environment& environment,
                                        framework_host::FrameworkHost& host)
             -> absl::StatusOr<std::unique_ptr<framework_host::Framework>> {
    return std::make_unique<Chronos>(environment, host, options);
  };
}

}  // namespace quorate::chronos
