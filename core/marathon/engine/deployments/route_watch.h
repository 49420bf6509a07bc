// Finds out whether clients can reach a service. An agent tells on which ports
// an instance listens, and each load balancer whether it serves the routes of
// the new version and can connect to a new instance. No request is sent to the
// service itself.
//
// A verified deployment waits for both before its last stops. It fails if a
// route is not served, if none of the published ports is open, or if no load
// balancer can connect to an open one. It also fails if all load balancers stay
// silent, but a rollback would not help then. The ports are also watched
// between deployments, for `mesos why` and the list of problems.
//
// An agent that cannot tell, or one silent load balancer of several, holds up
// nothing for long.
// Nothing is stored; a new leader asks again.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_ROUTE_WATCH_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_ROUTE_WATCH_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/marathon/engine/context.h"

namespace quorate::volumes {
class Answer;
}

namespace quorate::marathon {

class CallQueue;

class RouteWatch {
 public:
  // The part of a load balancer's report that concerns deployments.
  struct BalancerReport {
    // The versions that its HAProxy has loaded, by the ids of the apps that are
    // being deployed.
    std::map<std::string, Version> loaded;
    // By app id, a sentence about a route that it cannot serve.
    std::map<std::string, std::string> faults;
    // Whether a redirection to HTTPS can lead anywhere.
    bool has_https = true;
    bool lists_loaded = false;  // One of 3.2 does not, and is not awaited.
    // By app id and then by "IP:PORT", whether it could connect to that server.
    // There is no value until its first attempt ends.
    std::map<std::string, std::map<std::string, std::optional<bool>>> probes =
        {};
  };

  // The time since the last report of each load balancer that the cluster has
  // had and not retired, by name.
  using Silences = std::map<std::string, io::Duration>;

  RouteWatch(Context& context, CallQueue& calls)
      : context_(context), calls_(calls) {}

  // Without `list`, no load balancer is missed.
  void set_list_balancers(std::function<Silences()> list) {
    list_balancers_ = std::move(list);
  }

  // Call it at the start of the term, and of each deployment.
  void Watch();
  // True if `deployment` must not leave its step, because it has launched all
  // that it will, and a service has yet to prove reachable.
  bool Holds(const Deployment& deployment) const;
  // Why the deployment that `workload` has failed must not be rolled back, as a
  // clause, or "".
  std::string ReasonAgainstRollback(const Workload& workload) const;

  // A clause about a service that listens on none of its published ports, once
  // that delays a deployment or has lasted for minutes, or about one that no
  // load balancer has reached or confirmed since its deployment failed.
  // Otherwise empty.
  std::string FaultOf(const Workload& workload) const;
  // True if that fault has made a deployment fail.
  bool HasFailedDeployment(const Workload& workload) const;
  // True if its deployment has failed because no load balancer could connect,
  // and none has connected since.
  bool IsUnreached(const Workload& workload) const;
  // The published TCP ports that are closed although another port is open.
  std::set<int> UnusedPortsOf(const Workload& workload) const;
  // The load balancers that could not connect to the service at the end of its
  // deployment, and still cannot.
  std::set<std::string> CutOffBalancers(const Workload& workload) const;
  // True if load balancers report, and none of them has HTTPS.
  bool LacksHttps() const;
  size_t balancer_count() const { return balancers_.size(); }

  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);
  void OnBalancerReport(const std::string& name, BalancerReport report);

 private:
  // What one instance of a service was last seen to listen on.
  struct Sighting {
    std::string task_id;
    std::optional<std::set<int>> open;  // No value if the agent cannot tell.
    bool has_failed_deployment = false;
    std::set<std::string> cut_off = {};  // Reach::failing when its check ended.
    RunSpecPtr checked = {};  // The definition that `cut_off` is about.
    // When its deployment failed because all load balancers were silent.
    std::optional<io::Instant> unconfirmed_at = {};
  };
  // What the load balancers say about the open ports of the current instances.
  struct Reach {
    bool has_connected = false;  // One of them has.
    bool is_reached = false;     // That, or one of them tries no connections.
    bool is_awaited = false;     // One of them has yet to try.
    std::set<std::string> failing;  // The names of those that cannot connect.
    // Those that have yet to try, or whose failure is out of date.
    std::set<std::string> undecided;
  };
  // The progress of one service in one deployment.
  struct Check {
    Version version;
    io::Instant began;
    bool passed = false;
    bool was_closed = false;      // Only an open port then lets it pass.
    bool is_unconfirmed = false;  // It waits for any load balancer to report.
    // These count only while the check holds its deployment.
    int polls = 0;
    int answers = 0;
    int unanswered = 0;   // In a row.
    int unconfirmed = 0;  // Polls in a row while `is_unconfirmed`.
    int unreached = 0;    // Answers in a row while Reach::failing has a name.
  };
  struct Balancer {
    BalancerReport report;
    io::Instant reported_at;
    io::Timer expiry;
  };

  void Poll();
  void PollService(Workload& workload, Check& check);
  void Sweep();
  void Ask(const Instance& instance);
  void Judge(Workload& workload);
  void JudgeClosedPorts(Workload& workload, const Check& check);
  void JudgeReach(Workload& workload, Check& check);
  bool IsConfirmed(const Workload& workload, const Reach& reach) const;
  void JudgeSilence(Workload& workload, const Check& check);
  Silences SilencesOfBalancers() const;
  bool MayBeConverting(const Workload& workload) const;
  Reach ReachOf(const Workload& workload, io::Duration max_age) const;
  bool HaveBalancersLoaded(const std::string& id, const Check& check) const;
  std::string BalancerFault(const std::string& id, const Check& check) const;
  bool HasPassed(const RunSpec& spec) const;
  bool IsHeldBy(const Workload& workload) const;
  const Instance* WitnessOf(const Workload& workload) const;
  const Sighting* SightingOf(const Workload& workload) const;
  bool IsClosed(const Workload& workload) const;

  Context& context_;
  CallQueue& calls_;
  std::function<Silences()> list_balancers_;
  std::map<std::string, Sighting> sightings_;  // By workload id.
  std::map<std::string, Check> checks_;        // By workload id.
  std::map<std::string, Balancer> balancers_;  // By name.
  bool sweeping_ = false;
  io::Timer poll_;
  io::Timer sweep_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_ROUTE_WATCH_H_
