// The state of one app or pod, classified once. The views, the problems, the
// history and the exit statuses of commands all read this summary, so they
// cannot disagree.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SUMMARY_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SUMMARY_H_

#include <string>

#include "absl/strings/string_view.h"
#include "core/marathon/state/workload.h"

namespace quorate::marathon {

struct Context;

// The instances of another configuration than the catalog's. One that cannot be
// reached, and that its service no longer needs, does not count.
struct OutdatedInstances {
  int all = 0;
  int live = 0;  // Nothing has begun to stop these.
};
// `spec` is null for an app or pod that is being removed.
OutdatedInstances CountOutdated(const Workload& workload,
                                const RunSpecPtr& spec);

struct ServiceSummary {
  // A later one outweighs an earlier one, so a project has the greatest status
  // of its services.
  enum Status {
    kStopped,
    kRunning,
    kInterrupted,  // A deployment has left it unfinished, or unproven.
    kDegraded,
    kDeploying,
  };
  enum Primary { kUnneeded, kElected, kUnhealthy, kMissing };

  Status status = kStopped;
  bool is_degraded = false;  // Unlike `status`, also during a deployment.
  int wanted = 0;
  int available = 0;  // These count towards an upgrade's capacity.
  int serving = 0;    // These get requests.
  int unsettled = 0;  // These run, and still do not work.
  OutdatedInstances outdated;
  Primary primary = kUnneeded;
  // The stored failure of its ports or routes, and whether the active
  // definition has never served.
  std::string fault;
  bool is_unproven = false;

  bool is_failing = false;  // Something has failed, and is not merely starting.
  // An instance has not run for long since its start or its last failure.
  bool lacks_uptime = false;
  std::string crash;        // The latest of several failures in a row.
  std::string silent_host;  // That of any one instance.
};

ServiceSummary Summarize(const Context& context, const Workload& workload);

absl::string_view NameOf(ServiceSummary::Status status);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SUMMARY_H_
