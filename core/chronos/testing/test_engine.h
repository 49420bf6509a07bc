#ifndef QUORATE_CORE_CHRONOS_TESTING_TEST_ENGINE_H_
#define QUORATE_CORE_CHRONOS_TESTING_TEST_ENGINE_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "core/base/json/value.h"
#include "core/chronos/engine/engine.h"
#include "core/coordination/store/testing/memory_store.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::chronos {

// Drives an engine as the leader does, through the API, offers and status
// updates. It reloads the engine from the store after every step, so that each
// test also proves that the step's effects are stored.
class TestEngine {
 public:
  // The clock starts at 2027-01-01T00:00:00Z.
  explicit TestEngine(RunPolicy policy = {});

  void AdvanceTo(absl::string_view time);
  void AdvanceBy(Millis time);
  // As if the subscription to the master had just been renewed.
  void Resubscribe();
  void ResumeAfterWrongClock() {
    engine_->editor().ResumeAfterWrongClock(now_);
    CommitAndReload();
  }

  // `target` is relative to /v1/scheduler.
  http::Response Call(const std::string& method, const std::string& target,
                      const std::string& body = "");
  http::Response Call(http::Request request);
  // Posts a job to the endpoint for its kind; it must be accepted. In `job`,
  // single quotes stand for double quotes, and the command defaults to "true".
  void Post(absl::string_view job);
  json::Value Get(const std::string& target);

  // Offers `resources` on "host1", and returns the tasks that are launched.
  std::vector<mesos::v1::TaskInfo> Offer(
      absl::string_view resources = "cpus:99;mem:99999;disk:99999",
      absl::string_view attributes = "");
  // Makes an offer, and returns the names of the launched jobs, separated by
  // spaces.
  std::string Launch();
  // Reports a state of the job's most recent task.
  void Report(const std::string& job, mesos::v1::TaskState state,
              bool by_reconciliation = false);
  // The same with a whole status, which needs no task ID.
  void Report(const std::string& job, mesos::v1::TaskStatus status);

  // The outcomes of the job's runs, oldest first: "succeeded missed running".
  std::string Outcomes(const std::string& job);

  const Job& job(const std::string& name) {
    return *engine_->table().Find(name);
  }
  const store::State& stored() const { return store_.state(); }

  // Everything that the engine has asked for so far.
  Outbox outbox;

 private:
  void CommitAndReload();

  const RunPolicy policy_;
  Millis now_ = 0;
  Millis subscribed_at_ = 0;
  Counters counters_;
  store::MemoryStore store_;
  std::unique_ptr<Engine> engine_;
  std::map<std::string, std::string> last_task_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_TESTING_TEST_ENGINE_H_
