// The metrics of a process, as monitoring tools read them from
// /metrics/snapshot (JSON) and /metrics (Prometheus).
//
//   metrics::Metrics metrics;
//   metrics::Counter& launched =
//       metrics.AddCounter("master/tasks_launched", "Tasks launched.");
//   metrics.AddGauge("master/elected", "1 on the leader, otherwise 0.",
//                    [&] { return leads ? 1.0 : 0.0; });
//   ++launched;
//   metrics.ToJson();   // {"master/elected":1.0,"master/tasks_launched":1.0}
//
// A family is a set of metrics whose name has placeholders, such as
// "allocator/mesos/roles/{role}/shares/dominant". The snapshot substitutes the
// values into the name; Prometheus gets them as labels.

#ifndef QUORATE_CORE_BASE_METRICS_METRICS_H_
#define QUORATE_CORE_BASE_METRICS_METRICS_H_

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::metrics {

// A value that only increases.
class Counter {
 public:
  void operator++() { ++value_; }
  void operator+=(uint64_t amount) { value_ += amount; }
  uint64_t value() const { return value_; }

 private:
  uint64_t value_ = 0;
};

// Durations of a repeated operation, in milliseconds. It appears as NAME (the
// latest), NAME/count, and NAME/min, max, p50, p90, p95, p99, p999 and p9999
// over the latest kWindow samples.
class Timer {
 public:
  static constexpr size_t kWindow = 1000;

  void Record(double milliseconds);

 private:
  friend class Metrics;
  std::vector<double> window_;  // A ring.
  uint64_t count_ = 0;
  double sum_ = 0;
};

enum class Kind { kCounter, kGauge, kTimer };

struct Description {
  std::string name;  // A family's name includes its placeholders.
  Kind kind = Kind::kGauge;
  std::string help;
};

class Metrics {
 public:
  using Gauge = std::function<double()>;
  // Reports one member of a family, with one label for each placeholder.
  using Emit = std::function<void(
      std::initializer_list<absl::string_view> labels, double value)>;
  using Collector = std::function<void(const Emit& emit)>;

  // Returns the counter of that name, which starts at 0 and is valid as long as
  // this object.
  Counter& AddCounter(absl::string_view name);
  Counter& AddCounter(absl::string_view name, absl::string_view help);

  // `gauge` is called for each snapshot. Each name may be added only once.
  void AddGauge(absl::string_view name, Gauge gauge);
  void AddGauge(absl::string_view name, absl::string_view help, Gauge gauge);

  // Returns the timer of that name, which is valid as long as this object.
  Timer& AddTimer(absl::string_view name);
  Timer& AddTimer(absl::string_view name, absl::string_view help);

  // `collector` runs at each snapshot; `kind` is kCounter or kGauge. A family
  // without placeholders is one metric that can be absent.
  void AddFamily(absl::string_view name, Kind kind, absl::string_view help,
                 Collector collector);

  // Sets the help text of a metric, before or after the metric is added.
  void Describe(absl::string_view name, absl::string_view help);

  // Runs at the start of each snapshot, so that gauges can share one pass over
  // a large structure.
  void BeforeSnapshot(std::function<void()> prepare);

  std::map<std::string, double> Snapshot() const;

  // One flat object, sorted by name.
  std::string ToJson() const;
  // Text format 0.0.4. "master/tasks_lost" becomes "mesos_master_tasks_lost".
  std::string ToPrometheus() const;

  // All metrics and families, sorted by name.
  std::vector<Description> Descriptions() const;

 private:
  struct Family {
    Kind kind = Kind::kGauge;
    Collector collector;
  };
  template <typename Value>
  using ByName = std::map<std::string, Value, std::less<>>;

  void CheckUnused(absl::string_view name) const;

  ByName<Counter> counters_;
  ByName<Gauge> gauges_;
  ByName<Timer> timers_;
  ByName<Family> families_;
  ByName<std::string> help_;
  std::vector<std::function<void()>> preparations_;
};

}  // namespace quorate::metrics

#endif  // QUORATE_CORE_BASE_METRICS_METRICS_H_
