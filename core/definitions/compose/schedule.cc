#include "core/definitions/compose/schedule.h"

#include <string>

#include "core/definitions/compose/selection.h"
#include "core/protocol/schedules/schedule.h"

namespace quorate::cli::compose {
namespace {

// Refuses what would take effect in a deployment, and not in each run.
void RefuseKeysOfServers(const Context& context, const Field& service,
                         const App& app) {
  if (service["deploy"]["mode"].Text() == "global")
    service["deploy"]["mode"].Refuse(
        "a job runs on one host; remove this key or 'x-schedule'");
  if (app.instances > 1)
    service["deploy"]["replicas"]
        .Or(service["scale"])
        .Refuse(
            "a job has one run at a time; write 1, or 0 to stop its schedule");
  if (service["pre_start"].present())
    service["pre_start"].Refuse(
        "would not precede each run of the job; move it into the command");
  for (const auto& [name, other] : context.project.root["services"].members) {
    if (DependenciesOf(other).contains(service.key()))
      service["x-schedule"].Refuse(
          name +
          " depends on this service, but a job runs only on its "
          "schedule; remove that dependency");
  }
}

}  // namespace

void TranslateSchedule(const Context& context, const Field& service, App& app) {
  const Field schedule = service["x-schedule"];
  if (!service.node().members.contains("x-schedule")) return;
  const Field cron = schedule.node().is_map() ? schedule["cron"] : schedule;
  if (schedule.node().is_map()) {
    for (const Field& each : schedule.Members()) {
      if (each.key() != "cron" && each.key() != "timezone")
        each.Refuse("is unknown; the keys are 'cron' and 'timezone'");
    }
    const Field zone = schedule["timezone"];
    app.schedule.time_zone = zone.Text();
    if (const auto found = chronos::FindTimeZone(zone.Text()); !found.ok())
      zone.Refuse(found.status().message());
  }
  app.schedule.cron = cron.Text();
  if (app.schedule.cron.empty()) {
    cron.Refuse("needs the five fields of cron, such as \"0 3 * * *\"");
  } else if (const auto parsed =
                 chronos::Schedule::FromCron(app.schedule.cron, "", 0);
             !parsed.ok()) {
    cron.Refuse(parsed.status().message());
  }
  RefuseKeysOfServers(context, service, app);
  app.mode = ServiceMode::kOnce;
}

}  // namespace quorate::cli::compose
