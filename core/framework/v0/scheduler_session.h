// One v0 scheduler driver, and the v1 subscription that stands for it.

#ifndef QUORATE_CORE_FRAMEWORK_V0_SCHEDULER_SESSION_H_
#define QUORATE_CORE_FRAMEWORK_V0_SCHEDULER_SESSION_H_

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/framework/v0/link.h"
#include "core/framework/v0/local_api.h"
#include "core/framework/v0/message.h"
#include "core/framework/v0/messenger.h"
#include "core/framework/v0/scheduler_translation.h"
#include "core/security/auth/security.h"

namespace quorate::v0 {

// What the gateway uses of its master.
struct MasterHooks {
  auth::Security& security;
  // The scheduler API. It trusts http::Request::principal.
  http::Handler api;
  std::function<bool()> leads;
  // Whether a scheduler of either protocol is subscribed with this id.
  std::function<bool(const std::string& framework_id)> is_subscribed;

  // Marks a subscribed framework as inactive until it subscribes again.
  std::function<void(const std::string& framework_id)> deactivate =
      [](const std::string&) {};
  std::function<void()> on_authenticate = [] {};
  // Whether drivers can find the leader in ZooKeeper.
  bool has_zookeeper = true;
};

class SchedulerSession {
 public:
  // `messenger` and `master` outlive the session. `on_expired` runs when the
  // session has been inactive for long enough, and must destroy it.
  SchedulerSession(Messenger& messenger, const MasterHooks& master,
                   Sender sender, std::function<void()> on_expired);

  // `request` is the translation of `message`.
  void Receive(const Message& message, SchedulerRequest request);

  // Records that the driver has authenticated. Fails if it is subscribed with
  // another principal.
  absl::Status SetPrincipal(const std::string& principal);

  // Whether the session may be forgotten early.
  bool is_dispensable() const { return !is_active() && !principal_; }

 private:
  using Call = mesos::v1::scheduler::Call;

  enum class State {
    kIdle,
    kSubscribing,  // The link or the master's answer is awaited.
    kSubscribed,
  };

  bool is_active() const { return state_ != State::kIdle; }
  // Whether the driver may wrongly believe that it is still registered.
  bool is_orphaned() const {
    return !is_active() && framework_id_.has_value() && !tears_down_;
  }
  bool IsImpostor(const Message& message);
  std::string PidOfOffers() const;
  void OnSubscribe(const Message& message, SchedulerRequest request);
  // Returns the error for a subscription that the v1 API would not refuse
  // itself, or an empty string.
  std::string Objection(const SchedulerRequest& request) const;
  void Subscribe(const Call& call);
  void OnCall(const Message& message, const SchedulerRequest& request);
  void Submit(const Call& call);
  void Submit(const Call& call, http::Responder responder);
  void OnRefused(Call::Type type, const absl::Status& reason);
  void DeclineOffers();
  void RescindOffers();

  void OnEvent(absl::string_view bytes);
  void SendRegistered();
  void OnSubscriptionEnded(const absl::Status& status);
  void OnLinkBroken(const absl::Status& reason);
  // Sends `error`, unless it is empty, and ends the subscription.
  void End(const std::string& error);
  void SendError(const std::string& error);
  void ExpireAfter(io::Duration delay);

  Messenger& messenger_;
  const MasterHooks& master_;
  const Sender sender_;
  const std::function<void()> on_expired_;

  State state_ = State::kIdle;
  std::optional<std::string> principal_;
  // Whether the connection of the last message since the driver authenticated
  // is still open.
  std::shared_ptr<const bool> connection_open_;
  // The connection of the last registration, until a call shows that the driver
  // has its answer. Another registration on it is only a repeat.
  std::weak_ptr<const bool> registers_on_;
  // Both are from the last SUBSCRIBED event.
  mesos::v1::FrameworkID framework_id_;
  mesos::v1::MasterInfo master_info_;
  bool reregisters_ = false;
  bool tears_down_ = false;
  // From an ERROR event or, while idle, the error that was sent.
  std::string error_;
  // The ids of the offers that the driver holds.
  std::set<std::string> offers_;

  std::unique_ptr<Link> link_;                  // Set while active.
  std::unique_ptr<Subscription> subscription_;  // Refers to `link_`.
  io::Timer expiry_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_SCHEDULER_SESSION_H_
