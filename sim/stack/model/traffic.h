// The calls between the services of a Compose project.
//
// * Names and ports lead to the instances that serve, or to the primary. Each
//   replica has a name of its own, whose address no planned change alters.
// * A planned change stops one instance of a service at a time. It sends no
//   call to an instance that does not listen, and cuts no request.
// * An instance without data is replaced soon after its host is lost.

#ifndef QUORATE_SIM_STACK_MODEL_TRAFFIC_H_
#define QUORATE_SIM_STACK_MODEL_TRAFFIC_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/stack/model/project.h"
#include "sim/stack/stack.h"

namespace quorate::sim::stack::model {

class Traffic {
 public:
  // Both arguments outlive this object.
  Traffic(Stack& stack, std::vector<Project>& projects)
      : stack_(stack), projects_(projects) {}

  // Until EndPlans, the steady services change only in a planned way: by a
  // drain or a shutdown, or by the correct file `next`.
  void Plan(const Project& project, const State& next);
  void EndPlans() { planned_.clear(); }
  // Something else happens to the processes of that app.
  void Disturb(const std::string& app);
  void Promote(const Instance& replica);

  void OnStarted(const Project& project, const Instance& instance);
  void OnEnded(const Project& project, const Instance& instance);
  void Tick(bool is_obstructed);

  // Returns how the routes differ from the service's processes, or "".
  std::string CompareRoutes(const Project& project, const std::string& service);

 private:
  struct Planned {
    io::Instant since;
    int replicas = 0;  // The lower of the counts before and after.
    std::map<int, std::set<std::string>> addresses = {};  // By replica.
  };

  io::Instant now() const { return stack_.world.now(); }
  std::string AddressOf(const Instance& instance) const;
  std::set<std::string> Resolve(const Project& project, const Instance& caller,
                                const std::string& name) const;
  std::string CompareReplicas(const Project& project, const Instance& caller,
                              const Instances::List& replicas);
  bool BreaksPlan(const char* check, const std::string& app, bool has_failed);
  void Call(const Project& project, const std::string& service);
  void CheckAddresses(const Project& project);
  void Elect(Project& project);
  void CheckLoss(const Project& project, const std::string& service,
                 bool is_obstructed);

  Stack& stack_;
  std::vector<Project>& projects_;
  // These three are by the id of an app.
  std::map<std::string, Planned> planned_;
  std::map<std::string, const Instance*> primaries_;
  std::map<std::string, io::Instant> lost_at_;
  std::map<std::string, io::Instant> busy_until_;  // By the id of a container.
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_STACK_MODEL_TRAFFIC_H_
