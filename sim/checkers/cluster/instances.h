// C11: a service runs as many instances as its framework wants, and healthy
// instances are left alone.
//
// * No more than that number run, apart from instances that the framework no
//   longer counts on because they were reported lost or it is killing a
//   surplus.
// * Once all faults have healed, the wanted number soon runs, and no instance
//   ends or is given up unless there are too many.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_INSTANCES_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_INSTANCES_H_

#include <set>
#include <string>

#include "sim/world/world.h"

namespace quorate::sim {

class Instances {
 public:
  // `world` outlives the checker; a violation fails its run.
  Instances(World& world, size_t wanted) : world_(world), wanted_(wanted) {}

  // Report what really happens on the hosts.
  void Started(const std::string& id);
  void Ended(const std::string& id);
  // Sets the instances that the framework believes to be running or starting.
  void CountOn(std::set<std::string> ids);

  // Declares that all faults have healed and that all views are up to date.
  void Insist() { insists_ = true; }

  // The number of running instances that the framework counts on.
  size_t serving() const;
  // True if the wanted number of instances serves and no other runs.
  bool converged() const {
    return serving() == wanted_ && running_.size() == wanted_;
  }
  // "2 of 3 instances serve, and 1 more runs".
  std::string ToString() const;

 private:
  void CheckCount();

  World& world_;
  const size_t wanted_;
  bool insists_ = false;
  std::set<std::string> running_;
  std::set<std::string> counted_on_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_INSTANCES_H_
