// The metrics of single frameworks, master/frameworks/NAME/ID/..., and the
// counts of ended tasks by source and reason.

#ifndef QUORATE_CORE_MASTER_HTTP_FRAMEWORK_METRICS_H_
#define QUORATE_CORE_MASTER_HTTP_FRAMEWORK_METRICS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "core/master/state/context.h"
#include "core/master/state/observer.h"
#include "core/master/state/subscriber.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::master {

class FrameworkMetrics final : public ClusterObserver {
 public:
  // Each framework has about 70 metrics, and a snapshot is made in one turn of
  // the event loop. Live frameworks take precedence over completed ones.
  static constexpr size_t kMaxPublished = 500;

  explicit FrameworkMetrics(Context& context);
  ~FrameworkMetrics() override;

  void CountCall(const Framework& framework,
                 const mesos::v1::scheduler::Call& call);

  void OnFrameworkChanged(const Framework& framework) override;
  void OnFrameworkRemoved(const Framework& framework) override;
  void OnTaskEnded(const Framework& framework,
                   const mesos::v1::TaskStatus& status) override;

 private:
  struct Counts {
    std::array<uint64_t, mesos::v1::scheduler::Call::Type_ARRAYSIZE> calls{};
    std::array<uint64_t, mesos::v1::Offer::Operation::Type_ARRAYSIZE>
        operations{};
    std::array<uint64_t, mesos::v1::TaskState_ARRAYSIZE> ended_tasks{};
    uint64_t accepted_offers = 0;
    uint64_t declined_offers = 0;
    // Shared with the framework's subscriber.
    std::shared_ptr<Subscriber::Counts> sent =
        std::make_shared<Subscriber::Counts>();
  };

  struct Published {
    std::string name;  // Percent-encoded, like `id`.
    std::string id;
    const Framework* framework;
    const Counts* counts;
  };

  // Reports the value of a metric with one more label.
  using EmitEach = std::function<void(const std::string& label, double value)>;

  void Publish();
  void AddOne(const char* name, metrics::Kind kind, const char* help,
              double (*value)(const Published&));
  void AddEach(const char* name, metrics::Kind kind, const char* help,
               void (*values)(const Published&, const EmitEach&));
  void AddCallsAndEvents();
  void AddOffers();
  void AddTasksAndRoles();

  Context& context_;
  std::map<std::string, Counts> counts_;  // By id.
  std::map<std::tuple<int, int, int>, uint64_t>
      ends_;                          // State, source, reason.
  std::vector<Published> published_;  // Valid during a snapshot.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_FRAMEWORK_METRICS_H_
