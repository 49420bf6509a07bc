#include "core/marathon/http/views/app_metrics.h"

#include <vector>

#include "core/marathon/http/views/services.h"
#include "core/protocol/monitoring/exposition.h"

namespace quorate::marathon {
namespace {

struct AppFigures {
  const std::string* id = nullptr;
  double wanted = 0;
  double running = 0;
  double available = 0;
  double unhealthy = 0;
  double failures = 0;
  double suspended = 0;
  double deploying = 0;
};

constexpr struct {
  const char* name;
  const char* type;
  const char* help;
  double AppFigures::* value;
} kAppFamilies[] = {
    {"marathon_app_instances_wanted", "gauge",
     "Instances that the definition asks for.", &AppFigures::wanted},
    {"marathon_app_instances_running", "gauge", "Instances that are running.",
     &AppFigures::running},
    {"marathon_app_instances_available", "gauge",
     "Instances that run, pass their checks and are not being stopped.",
     &AppFigures::available},
    {"marathon_app_instances_unhealthy", "gauge",
     "Running instances that fail a health check.", &AppFigures::unhealthy},
    {"marathon_app_failures_total", "counter",
     "Tasks that crashed, were lost or were killed as unhealthy in this term.",
     &AppFigures::failures},
    {"marathon_app_suspended", "gauge",
     "1 while nothing is launched because of QUORATE_MAX_FAILURES.",
     &AppFigures::suspended},
    {"marathon_app_deploying", "gauge", "1 while a deployment locks the app.",
     &AppFigures::deploying},
};

AppFigures CountFigures(const RunSpec& spec, const Workload& workload) {
  AppFigures figures{.id = &spec.id};
  figures.wanted = workload.Wanted(spec);
  figures.failures = static_cast<double>(workload.total_failures);
  figures.suspended = workload.suspended;
  figures.deploying = !workload.deployment_id.empty();
  for (const auto& [id, instance] : workload.instances.all()) {
    if (instance.condition() != Condition::kRunning) continue;
    ++figures.running;
    figures.available += Serves(instance);
    figures.unhealthy += instance.healthy() == false;
  }
  return figures;
}

}  // namespace

std::string AppMetrics(const State& state) {
  std::vector<AppFigures> apps;
  for (const auto& [id, spec] : state.catalog.specs()) {
    if (apps.size() == monitoring::kMaxLabelValues) break;
    apps.push_back(CountFigures(*spec, *state.FindWorkload(id)));
  }
  monitoring::Exposition out;
  for (const auto& family : kAppFamilies) {
    out.StartFamily(family.name, family.type, family.help);
    for (const AppFigures& app : apps) {
      out.AddSample({{"app", *app.id}}, app.*family.value);
    }
  }
  out.Add("marathon_apps_omitted", "gauge",
          "Apps and pods beyond the limit, which have no series.",
          static_cast<double>(state.catalog.specs().size() - apps.size()));
  return out.Take();
}

}  // namespace quorate::marathon
