#include "core/marathon/engine/health/monitor.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/image_check.h"
#include "core/definitions/spec/policy.h"
#include "core/marathon/engine/health/host_probe.h"
#include "core/marathon/state/durations.h"

namespace quorate::marathon {
namespace {

// The first probes are spread over this time.
constexpr io::Duration kFirstProbeWithin = std::chrono::milliseconds(500);
// The longest interval during the grace period. With the default interval of a
// minute, each step of an upgrade would otherwise take that long.
constexpr io::Duration kStartupInterval = std::chrono::seconds(2);

const ReadinessCheckSpec* ReadinessCheckOf(const RunSpec& spec) {
  const App* app = spec.app();
  return app && !app->readiness_checks.empty() ? &app->readiness_checks.front()
                                               : nullptr;
}

}  // namespace

bool NeedsReadiness(const RunSpec& spec) {
  return ReadinessCheckOf(spec) != nullptr ||
         UpgradePolicyOf(spec).min_uptime_seconds ||
         ((!HasHealthChecks(spec) || HasImageCheck(spec)) &&
          FailurePolicyOf(spec).deploy_deadline);
}

// The checks of one instance. Each calls the listener last, because the
// listener may destroy this object.
class HealthMonitor::Checks {
 public:
  Checks(HealthMonitor& monitor, Instance& instance)
      : monitor_(monitor), instance_(instance) {
    const io::Duration delay = monitor_.random_.Between({}, kFirstProbeWithin);
    const RunSpec& spec = *instance.spec;
    for (int i = 0; spec.app() && i < std::ssize(spec.app()->health_checks);
         ++i) {
      if (spec.app()->health_checks[i].RunsOnExecutor()) continue;
      ScheduleHealth(i, delay);
    }
    if (instance.awaits_readiness && ReadinessCheckOf(spec) != nullptr &&
        !(instance.readiness && instance.readiness->ready)) {
      ScheduleReadiness(delay);
    }
  }

  // The minimum uptime counts from the time at which the instance gets traffic,
  // because some faults show only then.
  void StartUptimeIfServing() {
    if (!instance_.awaits_readiness || uptime_ || !instance_.PassesChecks())
      return;
    uptime_ = monitor_.clock_.RunAfter(MinUptimeOf(*instance_.spec), [this] {
      confirmation_ =
          monitor_.listener_.ConfirmRunning(instance_, [this] { EndUptime(); });
      if (confirmation_ == nullptr) EndUptime();
    });
  }

 private:
  using Response = absl::StatusOr<ProbeResponse>;

  struct Loop {
    io::Timer timer;
    std::unique_ptr<Prober::Probe> probe;
    std::optional<HostProbe> host;
    bool has_run = false;
  };

  void EndUptime() {
    ReadinessResult result =
        instance_.readiness.value_or(ReadinessResult{.ready = true});
    result.awaits_uptime = false;
    monitor_.listener_.OnReadiness(instance_, std::move(result));
  }

  void Run(Loop& loop, absl::StatusOr<ProbeTarget> target, bool read_body,
           Prober::Done done) {
    if (!target.ok()) return done(target.status());
    target->owner = instance_.spec->id;
    loop.probe =
        monitor_.prober_.Start(*std::move(target), read_body, std::move(done));
  }

  // Runs once the listener has recorded the result that it is about to get.
  void StartUptimeAfterResult() {
    if (!instance_.awaits_readiness || uptime_) return;
    after_result_ = monitor_.clock_.RunAfter(
        io::Duration::zero(), [this] { StartUptimeIfServing(); });
  }

  void ScheduleHealth(int index, io::Duration delay) {
    health_[index].timer = monitor_.clock_.RunAfter(
        delay, [this, index] { ProbeHealth(index, /*is_repeat=*/false); });
  }

  void ProbeHealth(int index, bool is_repeat) {
    const HealthCheckSpec& check = instance_.spec->app()->health_checks[index];
    absl::StatusOr<ProbeTarget> target = TargetOf(instance_, check);
    if (!target.ok()) return OnHealth(index, target.status());
    if (is_repeat) target->timeout = std::min(target->timeout, kHostTimeout);
    Run(health_[index], std::move(target), /*read_body=*/false,
        [this, index, is_repeat](const Response& response) {
          if (response.ok() || is_repeat || IsRefusal(response.status()) ||
              Mutated(NamedBug("marathon.trusts_failed_probes"))) {
            return OnHealth(index, response);
          }
          ProbeHost(index, response.status());
        });
  }

  void ProbeHost(int index, const absl::Status& failure) {
    monitor_.listener_.OnNoResponse();
    health_[index].host.emplace(
        monitor_.clock_, monitor_.prober_, instance_, kHostTimeout,
        [this, index, failure](bool answered) {
          // A partition may have ended since the probe was sent.
          const HealthResult* last = FindResult(instance_.tasks.front(), index);
          const bool was_serving =
              last && (last->alive || instance_.unanswered_probes > 0);
          if (answered && was_serving && absl::IsDeadlineExceeded(failure)) {
            return ProbeHealth(index, /*is_repeat=*/true);
          }
          OnHealth(index, failure, /*host_silent=*/!answered);
        });
  }

  void OnHealth(int index, const Response& response, bool host_silent = false) {
    const HealthCheckSpec& check = instance_.spec->app()->health_checks[index];
    const Task& task = instance_.tasks.front();
    std::optional<Verdict> verdict =
        Judge(task, index, check, response, monitor_.clock_.WallNow());
    if (verdict) verdict->host_silent = host_silent;
    const io::Duration interval = FromSeconds(check.interval_seconds);
    const bool starting = !verdict && FindResult(task, index) == nullptr;
    if (starting && response.ok() && response->status / 100 == 4) {
      instance_.tasks.front().excused_failure =
          absl::StrCat("HTTP health check failed: status ", response->status);
    }
    health_[index].probe.reset();
    health_[index].has_run = true;
    StartUptimeAfterResult();
    ScheduleHealth(index,
                   starting ? std::min(interval, kStartupInterval) : interval);
    const bool all_probed = std::ranges::all_of(
        health_, [](const auto& entry) { return entry.second.has_run; });
    monitor_.listener_.OnHealth(instance_, index, verdict, all_probed);
  }

  void ScheduleReadiness(io::Duration delay) {
    readiness_.timer = monitor_.clock_.RunAfter(delay, [this] {
      const ReadinessCheckSpec& check = *ReadinessCheckOf(*instance_.spec);
      Run(readiness_, TargetOf(instance_, check), check.preserve_last_response,
          [this, &check](const Response& response) {
            OnReadiness(check, response);
          });
    });
  }

  void OnReadiness(const ReadinessCheckSpec& check, const Response& response) {
    ReadinessResult result;
    if (response.ok() && check.preserve_last_response) {
      result = {.status = response->status,
                .content_type = response->content_type,
                .body = response->body};
    }
    result.ready = response.ok() && std::ranges::count(check.ready_statuses,
                                                       response->status) > 0;
    result.awaits_uptime =
        result.ready && UpgradePolicyOf(*instance_.spec).min_uptime_seconds;
    StartUptimeAfterResult();
    readiness_.probe.reset();
    // A task that does not listen yet is asked again sooner.
    const io::Duration interval = FromSeconds(check.interval_seconds);
    if (!result.ready) {
      ScheduleReadiness(response.ok() ? interval
                                      : std::min(interval, kStartupInterval));
    }
    monitor_.listener_.OnReadiness(instance_, std::move(result));
  }

  HealthMonitor& monitor_;
  Instance& instance_;
  std::map<int, Loop> health_;  // By index in App::health_checks.
  Loop readiness_;
  std::shared_ptr<void> confirmation_;
  io::Timer after_result_;
  std::optional<io::Timer> uptime_;
};

HealthMonitor::HealthMonitor(io::Clock& clock, io::Random& random,
                             Prober& prober, Listener& listener)
    : clock_(clock), random_(random), prober_(prober), listener_(listener) {}

HealthMonitor::~HealthMonitor() = default;

void HealthMonitor::Watch(Instance& instance) {
  if (!instance.awaits_readiness && !HasOwnHealthChecks(*instance.spec)) return;
  std::unique_ptr<Checks>& checks = watched_[instance.id];
  if (!checks) checks = std::make_unique<Checks>(*this, instance);
  checks->StartUptimeIfServing();
}

void HealthMonitor::Forget(const Instance& instance) {
  watched_.erase(instance.id);
}

}  // namespace quorate::marathon
