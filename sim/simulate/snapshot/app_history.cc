#include "sim/simulate/snapshot/app_history.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/marathon/state/durations.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/instances.h"

namespace quorate::whatif {
namespace {

using migration::AppFacts;

constexpr io::Duration kLongestStartUp = std::chrono::hours(1);

void AddTimeBetween(std::optional<io::WallTime> from,
                    std::optional<io::WallTime> to,
                    migration::TimeRange& range) {
  if (from && to && *to >= *from)
    range.millis.push_back((*to - *from) / std::chrono::milliseconds(1));
}

// For a Marathon that reports only its tasks.
std::vector<AppFacts> FactsOfTasks(const migration::Export& file) {
  using marathon::ParseTimestamp;
  std::map<std::string, std::vector<client::AppTask>> tasks;
  for (auto& task : client::AllAs<client::AppTask>(file.instances))
    tasks[task.app_id].push_back(task);
  std::vector<AppFacts> apps;
  for (const auto& app : client::AllAs<client::Definition>(file.apps)) {
    AppFacts& facts = apps.emplace_back(AppFacts{.id = app.id});
    const auto changed = ParseTimestamp(app.last_config_change.value_or(""));
    for (const client::AppTask& task : tasks[app.id]) {
      if (const auto version = ParseTimestamp(task.version);
          version && version < changed) {
        facts.unproven = true;
        continue;
      }
      const auto ran = ParseTimestamp(task.started_at);
      std::optional<io::WallTime> healthy;
      for (const client::HealthResult& result : task.health)
        healthy = std::max(healthy, ParseTimestamp(result.first_success));
      AddTimeBetween(ParseTimestamp(task.staged_at), ran, facts.start);
      AddTimeBetween(ran, healthy, facts.health);
    }
    facts.unproven &= facts.health.millis.empty();
  }
  return apps;
}

// A first success is recorded late if Marathon was away, and the original
// forgets it in a failover. One that comes after the checks would have killed
// the task is therefore no measurement.
io::Duration LatestFirstSuccess(const marathon::RunSpec& spec) {
  if (!spec.app()) return kLongestStartUp;
  double seconds = 0;
  for (const auto& check : spec.app()->health_checks) {
    if (check.max_consecutive_failures <= 0 || check.grace_period_seconds < 0 ||
        check.interval_seconds < 0) {
      return kLongestStartUp;
    }
    seconds = std::max(
        seconds, 1.0 * check.interval_seconds * check.max_consecutive_failures +
                     check.grace_period_seconds);
  }
  return marathon::FromSeconds(seconds);
}

}  // namespace

io::Duration FromMillis(int64_t millis) {
  return std::chrono::milliseconds(
      std::clamp<int64_t>(millis, 0, int64_t{365} * 86'400'000));
}

std::vector<io::Duration> TimesOf(const migration::TimeRange& range) {
  std::vector<io::Duration> times(range.millis.size());
  std::ranges::transform(range.millis, times.begin(), FromMillis);
  return times;
}

io::Duration AgeOf(const client::Task& task, const Snapshot& snapshot) {
  if (task.updates.empty() || task.updates.front().time <= 0) return {};
  return marathon::FromSeconds(io::ToUnixSeconds(snapshot.time) -
                               task.updates.front().time);
}

void ReadAppHistory(const migration::Export& file,
                    const migration::MarathonFacts& facts,
                    const marathon::Catalog& catalog, Snapshot& snapshot) {
  for (const AppFacts& app : facts.known ? facts.apps : FactsOfTasks(file)) {
    const marathon::RunSpecPtr spec = catalog.FindSpec(app.id);
    if (!spec) continue;
    if (app.unproven) snapshot.unproven_apps[app.id] = spec;
    Timings timings{TimesOf(app.start), TimesOf(app.health),
                    TimesOf(app.readiness)};
    std::erase_if(timings.start, [&](io::Duration time) {
      return time >= snapshot.marathon.engine.task_launch_timeout;
    });
    std::erase_if(timings.health, [&](io::Duration time) {
      return time > LatestFirstSuccess(*spec);
    });
    if (!timings.start.empty()) snapshot.timings[app.id] = std::move(timings);
  }
}

}  // namespace quorate::whatif
