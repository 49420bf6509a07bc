#ifndef QUORATE_CORE_CHRONOS_LEADER_H_
#define QUORATE_CORE_CHRONOS_LEADER_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/base/web/change_stream.h"
#include "core/chronos/engine/engine.h"
#include "core/chronos/http/notifier.h"
#include "core/chronos/job/options.h"
#include "core/chronos/mesos/session.h"
#include "core/chronos/stored_notifications.h"
#include "core/coordination/store/store.h"
#include "core/framework/history/history.h"
#include "core/framework/host/framework.h"
#include "core/security/auth/request_shares.h"
#include "io/environment.h"

namespace quorate::chronos {

// Chronos for one term: connects the engine to the clock, the store, the Mesos
// master and the API.
class Leader final : public framework_host::Leader, private Session::Host {
 public:
  // What outlives the term.
  struct Process {
    io::Environment& environment;
    framework_host::FrameworkHost& shell;
    const ChronosOptions& options;
    Counters& counters;
    Notifier* notifier;  // Null without a webhook.
  };

  Leader(const Process& process, store::Store& store);

  // Loads the jobs and subscribes. The errors are those of JobTable::Load.
  absl::Status Start();

  void Serve(http::Request request, http::Responder responder) override;
  std::optional<framework_host::TaskLocation> FindTask(
      const std::string& task_id) const override;
  std::string Isolation() const override;

  Engine& engine() { return engine_; }
  bool subscribed() const { return session_.subscribed(); }

 private:
  Millis Advance() override;
  void Commit(std::function<void()> then) override;
  void OnRejected(const std::string& message) override;
  void OnReplaced(const std::string& message) override;
  std::string RoleOfJob(const std::string& name,
                        const std::string& usual) override;
  std::string ReportProblems(const std::string& question) override;
  void AbdicateAfter(io::Duration delay, const std::string& refusal);

  Millis WallNow() const;
  void ArmWakeTimer();
  void ResumeJobsLater();
  std::string InfoJson() const;
  std::string NotificationJson(const Notification& notification) const;

  const Process process_;
  store::Store& store_;
  Engine engine_;
  history::History history_;
  std::optional<StoredNotifications> notifications_;
  Session session_;
  web::ChangeStream changes_;
  auth::RequestShares streams_{"event streams",
                               web::ChangeStream::kMaxSubscribers};

  std::optional<Millis> armed_for_;
  io::Timer wake_timer_;
  Millis latest_time_ = 0;
  io::Timer resume_timer_;
  io::Timer abdication_timer_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_LEADER_H_
