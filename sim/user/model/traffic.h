// The calls to the services, through their names, ports and host names.
//
// * These lead to the instances that serve, or to the primary. Each replica has
//   a name of its own, whose address no planned change alters.
// * The cluster stops no more instances than a change needs, and does not
//   withdraw the last ones that work.
// * A planned change sends no call to an instance that does not listen, and
//   cuts no request.
// * An instance without data is replaced soon after its host is lost.

#ifndef QUORATE_SIM_USER_MODEL_TRAFFIC_H_
#define QUORATE_SIM_USER_MODEL_TRAFFIC_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/user/model/checks.h"
#include "sim/user/model/programs.h"

namespace quorate::sim::stack::model {

class Traffic {
 public:
  // All arguments outlive this object.
  Traffic(Stack& stack, Checks& checks, Programs& programs,
          std::vector<Project>& projects)
      : stack_(stack),
        checks_(checks),
        programs_(programs),
        projects_(projects) {}

  // The service has all of its instances.
  void OnSteady(const Project& project, const std::string& service);
  // A command replaces the service's instances in turn, and leads to `next`.
  void OnRolling(const Project& project, const std::string& service,
                 const State& next);
  // Until EndPlans, the steady services change only in a planned way: by a
  // drain or a shutdown, or by the correct file `next`.
  void Plan(const Project& project, const State& next, bool is_move = false);
  void EndPlans() { planned_.clear(); }
  // Anything may happen to that many processes of the app.
  void Disturb(const std::string& app, int processes = 1000,
               bool is_planned = false);
  void ForgetLosses() { lost_.clear(); }
  void Promote(const Instance& replica);

  void OnStarted(const Project& project, const Instance& instance);
  void OnEnded(const Project& project, const Instance& instance);
  void Tick();
  // Checks the processes that have long worked, or long been unhealthy.
  void CheckServers(const Project& project, const std::string& service);
  // Returns the addresses at which the caller's connections to `name` arrive.
  std::set<std::string> Resolve(const Project& project, const Instance& caller,
                                const std::string& name) const;
  // A host that only the masters miss keeps its subnet.
  void CheckTunnelsToLostHost();
  // Returns how the routes differ from the service's processes, or "".
  std::string CompareRoutes(const Project& project, const std::string& service);

  // The names of the load balancers that have been lost, and have yet to catch
  // up.
  std::set<std::string> outdated;

 private:
  using Addresses = std::set<std::string>;
  struct Planned {
    int serving = 0;  // The instances that serve throughout.
    int kept = 0;     // The replicas that are not scaled away or added.
    std::map<int, Addresses> addresses = {};  // By replica.
  };
  struct Floor {
    int processes = 0;
    bool is_untouched = true;
  };

  io::Instant now() const { return stack_.world.now(); }
  // The servers of the release's port and host name, by route and balancer.
  std::map<std::string, Addresses> Published(const Release& release) const;
  std::string CompareServers(const Project& project, const std::string& service,
                             const Addresses& wanted);
  std::string CompareNames(const Project& project, const std::string& service,
                           const Addresses& wanted);
  void Call(const Project& project, const std::string& service);
  void Elect(const std::string& app);
  void CheckLoss(const Project& project, const std::string& service);

  Stack& stack_;
  Checks& checks_;
  Programs& programs_;
  std::vector<Project>& projects_;
  // These are by the id of an app.
  std::map<std::string, Planned> planned_;
  std::map<std::string, Floor> floors_;
  std::map<std::string, const Instance*> primaries_;
  std::map<std::string, const Instance*> lost_;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_TRAFFIC_H_
