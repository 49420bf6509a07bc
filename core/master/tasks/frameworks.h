// The lifecycle of frameworks: subscription, disconnection, failover and
// removal.
//
// The registry is written first: a framework receives SUBSCRIBED, and its
// executors are shut down, only when a quorum of masters has the change on
// disk. A new leader therefore knows every framework before any agent has
// reregistered, and a framework that has ended stays ended.

#ifndef QUORATE_CORE_MASTER_TASKS_FRAMEWORKS_H_
#define QUORATE_CORE_MASTER_TASKS_FRAMEWORKS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/http/server.h"
#include "core/master/offers/offers.h"
#include "core/master/state/context.h"
#include "core/master/tasks/tasks.h"
#include "core/protocol/api/media.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::master {

class Frameworks {
 public:
  Frameworks(Context& context, Offers& offers, Tasks& tasks);

  // Call this when the master begins to lead. Each framework in the registry
  // then has its failover_timeout, but at least --agent_reregister_timeout, to
  // subscribe again.
  void Start();

  // A stream on which the framework wants its events.
  struct Subscription {
    api::MediaType type = api::MediaType::kJson;
    std::string stream_id;
    std::unique_ptr<http::Stream> stream;
  };
  // Answers with SUBSCRIBED, or with ERROR and the end of the stream. Of
  // several subscriptions with one id, the last replaces the others.
  void Subscribe(const mesos::v1::scheduler::Call::Subscribe& call,
                 Subscription subscription);
  // The same, but a framework without an id gets `earlier_id` unless that is
  // empty or has ended. Returns the id, which is `earlier_id` after a refusal.
  // A new id is stored under `key`, unless that is empty.
  std::string SubscribeAgain(const mesos::v1::scheduler::Call::Subscribe& call,
                             Subscription subscription,
                             const std::string& earlier_id,
                             const std::string& key);
  // The id that any leader has stored under `key`, or empty.
  std::string StoredId(const std::string& key) const;

  // Unavailable means that the registry did not accept the write, and that
  // nothing has changed.
  using OnDone = std::function<void(const absl::Status&)>;

  // `done` gets InvalidArgument if the call is invalid or changes an immutable
  // field, ResourceExhausted if the FrameworkInfo is too large,
  // FailedPrecondition if the framework is about to end, or Unavailable.
  void Update(Framework& framework,
              const mesos::v1::scheduler::Call::UpdateFramework& call,
              OnDone done);

  // Shuts down the framework's executors on all agents and records it as
  // completed, or fails with Unavailable. It may be called again while the
  // removal is pending.
  void Remove(const Framework& framework, OnDone done);

  // Adds a framework that an agent has reported and the registry does not know,
  // because it is from a backup or from the first release. It has as long to
  // subscribe as the frameworks of Start. If `info` is invalid or too large,
  // only its essential fields are kept.
  void Recover(const mesos::v1::FrameworkInfo& info);

  // Orders an agent to shut down everything that it runs for a framework.
  void ShutDownOn(Agent& agent, const std::string& framework_id);

  void CheckInvariants() const;

 private:
  // A subscription that waits for the registry.
  struct Waiting {
    // Its FrameworkInfo always has an id.
    mesos::v1::scheduler::Call::Subscribe call;
    Subscription subscription;
    bool is_new = false;   // The id was generated, and has not been sent yet.
    bool writing = false;  // A write for this framework is pending.
    bool is_current =
        false;          // The pending write holds this call's FrameworkInfo.
    bool left = false;  // The framework has disconnected meanwhile.
  };
  using WaitingById = std::map<std::string, Waiting>;

  absl::Status Check(const mesos::v1::scheduler::Call::Subscribe& call) const;
  absl::Status CheckRoom(const mesos::v1::FrameworkInfo& info) const;
  bool InRegistry(const mesos::v1::FrameworkInfo& info) const;
  void Refuse(Subscription subscription, const std::string& reason);
  void StoreId(const std::string& key, const std::string& id);
  void Proceed(const std::string& id);
  void OnWritten(const std::string& id, const absl::Status& outcome);
  Waiting Take(WaitingById::iterator it);
  void Accept(Waiting waiting);
  void PutOff(Waiting waiting, const absl::Status& reason);
  void GiveUp(const Waiting& waiting);
  void FollowRegistry(Framework& framework);
  void Forget(const mesos::v1::FrameworkInfo& info);
  void Write(const mesos::v1::FrameworkInfo& info, OnDone done);

  Framework& Add(const mesos::v1::FrameworkInfo& info,
                 io::WallTime registered_time);
  void SetInfo(Framework& framework, const mesos::v1::FrameworkInfo& info);
  void Change(Framework& framework,
              const mesos::v1::scheduler::Call::UpdateFramework& call);
  void FailOver(Framework& framework, const mesos::v1::FrameworkInfo& info);
  void NotifyAgentsOfReturn(Framework& framework);
  void OnDisconnected(const std::string& framework_id);
  void AwaitReturn(Framework& framework);
  void AwaitReturn(Framework& framework, io::Duration timeout);
  void OnTimeout(const std::string& id);
  // The failover timeout that applies after a master failover.
  io::Duration RecoveryTimeout(const mesos::v1::FrameworkInfo& info) const;
  void OnEnded(const std::string& id, const absl::Status& outcome);
  void Complete(Framework& framework);

  Context& context_;
  Offers& offers_;
  Tasks& tasks_;
  uint64_t next_framework_ = 0;
  WaitingById waiting_;  // By framework id.
  // The number of pending writes of each framework's FrameworkInfo.
  std::map<std::string, int> writes_;
  // The frameworks whose end is being written, and the callbacks that wait for
  // it.
  std::map<std::string, std::vector<OnDone>> ending_;
  // The frameworks that are being deleted from the registry.
  std::set<std::string> forgetting_;
  // The total size of the FrameworkInfos of all frameworks that have not ended,
  // and of those that wait for the registry. kMaxFrameworkBytes bounds it.
  size_t bytes_ = 0;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TASKS_FRAMEWORKS_H_
