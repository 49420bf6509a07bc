// Collects the observations of each Compose service, asks JudgeService, and
// carries the verdict out: it lets a new instance take over, stores a proof or
// a failure, and tells the Deployer when a deployment has waited in vain.
//
// A new definition is *unproven* until its verdict is kServing. That holds its
// deployment, and keeps a rollback from returning to it.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SERVICE_WATCH_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SERVICE_WATCH_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/context/inquiry.h"
#include "core/marathon/engine/instances/port_survey.h"
#include "core/marathon/engine/rules/verdict.h"

namespace quorate::marathon {

class RouteWatch;
class Tracker;

// Whether the process and the checks of any instance work, also of an app's.
ServiceVerdict VerdictOnProcess(const Instance& instance);

class ServiceWatch {
 public:
  using OnExpired = std::function<void(Workload&, const ServiceVerdict&)>;

  ServiceWatch(Context& context, Inquiries& inquiries, Tracker& tracker,
               const RouteWatch& routes, OnExpired on_expired)
      : context_(context),
        inquiries_(inquiries),
        tracker_(tracker),
        routes_(routes),
        on_expired_(std::move(on_expired)) {}

  // No value for an app, a pod or a one-shot service.
  std::optional<ServiceVerdict> VerdictOn(const Workload& workload) const;
  // The same as VerdictOnProcess, but a service must also have its ports.
  ServiceVerdict VerdictOn(const Instance& instance) const;
  // The text of the verdict if it is a failure or explains a wait, or else "".
  std::string FaultOf(const Workload& workload) const;
  // See Engine::AnsweringPorts.
  PortSet AnsweringPorts(const Workload& workload) const;

  // Whether a new or restarted instance must open its ports to take over.
  bool ExpectsPortsOf(const Instance& instance) const;
  // True if the running instances must keep their routes, because a new one
  // leads to a closed port.
  bool KeepsOldRoutes(const Workload& workload);
  // True if no outdated instance may be stopped yet, because no load balancer
  // has reached a new one. The workload is touched when that ends.
  bool KeepsOldInstances(const Workload& workload);

  // `old`, which may be null, was the active definition until now.
  void OnActivated(Workload& workload, const RunSpecPtr& old);
  // An instance is about to leave its host, and its successor owes its ports.
  void OnEvacuating(const Workload& workload);
  // Gives a port that another program holds its whole time again. A stored
  // failure stays a problem meanwhile.
  void RenewDeadline(const Workload& workload);
  // Judges the workload soon, in another turn.
  void Wake(const Workload& workload);

 private:
  // The causes of the last judgement are charged with the time since.
  struct Clocks {
    CauseClocks waited;
    ServiceCause running[2] = {};
  };
  struct Watched {
    PortSurvey survey;
    RunSpecPtr spec = {};  // The next two fields describe this definition.
    AskedPorts asked = {};
    // The configuration under which it has been deployed successfully.
    std::optional<Version> worked_as = {};
    std::map<std::string, Clocks> clocks =
        {};  // By task id; "" is the service.
    io::Instant judged_at = {};
    bool keeps_old_instances = false;
    bool retries_port = false;
    bool is_woken = false;
    io::Timer wake = {};
    io::Timer poll = {};
    io::Instant poll_at = {};
  };

  Watched& EntryOf(const Workload& workload);
  PortDemand DemandOf(const Workload& workload, const Watched& entry) const;
  ServiceObservations Observe(const Workload& workload,
                              const Watched& entry) const;
  InstanceObservation Observe(const Workload& workload, const Watched& entry,
                              const Instance& instance) const;

  void Judge(const std::string& id);
  void AdvanceClocks(Watched& entry);
  // Returns true if the instance should be asked again soon.
  bool JudgeInstance(Workload& workload, Watched& entry, Instance& instance,
                     const ServiceObservations& service);
  void Store(Workload& workload, const ServiceVerdict& verdict);
  void Poll(const Workload& workload, Watched& entry,
            const ServiceVerdict& verdict,
            const std::vector<const Instance*>& pending);

  Context& context_;
  Inquiries& inquiries_;
  Tracker& tracker_;
  const RouteWatch& routes_;
  const OnExpired on_expired_;
  std::map<std::string, Watched> watched_;  // By workload id.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SERVICE_WATCH_H_
