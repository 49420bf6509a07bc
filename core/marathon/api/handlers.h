// The handlers of the routes that belong to no single feature. routes.cc has
// the method and the path of each.

#ifndef QUORATE_CORE_MARATHON_API_HANDLERS_H_
#define QUORATE_CORE_MARATHON_API_HANDLERS_H_

#include "core/base/http/message.h"

namespace quorate::marathon {

struct Call;

namespace handlers {

// apps.cc
http::Response ListApps(const Call& call);
http::Response ListAppsOfGroup(const Call& call);
http::Response GetApp(const Call& call);
http::Response PostApp(const Call& call);
http::Response PutApp(const Call& call);
http::Response PutApps(const Call& call);
http::Response DeleteApp(const Call& call);
http::Response RestartApp(const Call& call);
http::Response ListAppVersions(const Call& call);
http::Response GetAppVersion(const Call& call);

// tasks.cc
http::Response ListTasks(const Call& call);
http::Response ListAppTasks(const Call& call);
http::Response KillTasks(const Call& call);
http::Response KillAppTasks(const Call& call);
http::Response KillAppTask(const Call& call);

// groups.cc
http::Response GetGroup(const Call& call);
http::Response PostGroup(const Call& call);
http::Response PutGroup(const Call& call);
http::Response PatchGroup(const Call& call);
http::Response DeleteGroup(const Call& call);
http::Response ListGroupVersions(const Call& call);
http::Response GetGroupVersion(const Call& call);
http::Response RestoreGroupVersion(const Call& call);

// pods.cc
http::Response ListPods(const Call& call);
http::Response GetPod(const Call& call);
http::Response PostPod(const Call& call);
http::Response PutPod(const Call& call);
http::Response DeletePod(const Call& call);
http::Response ListPodStatuses(const Call& call);
http::Response GetPodStatus(const Call& call);
http::Response ListPodVersions(const Call& call);
http::Response GetPodVersion(const Call& call);
http::Response KillPodInstances(const Call& call);
http::Response KillPodInstance(const Call& call);

// deployments.cc
http::Response ListDeployments(const Call& call);
http::Response GetDeployment(const Call& call);
http::Response DeleteDeployment(const Call& call);
http::Response ListQueue(const Call& call);
http::Response ResetDelay(const Call& call);
http::Response ListSummaries(const Call& call);
http::Response GetProgress(const Call& call);

// rollouts.cc
http::Response Promote(const Call& call);
http::Response GetDrain(const Call& call);
http::Response PutDrain(const Call& call);
http::Response DeleteDrain(const Call& call);
http::Response PostRebalance(const Call& call);
http::Response DeleteRebalance(const Call& call);

// operations.cc
http::Response ListOperations(const Call& call);
http::Response CancelOperation(const Call& call);

// facts.cc
http::Response GetFacts(const Call& call);

// server.cc
http::Response GetInfo(const Call& call);
http::Response GetLeader(const Call& call);
http::Response DeleteLeader(const Call& call);
http::Response ListPlugins(const Call& call);

}  // namespace handlers
}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_API_HANDLERS_H_
