// C11: of a service as many instances run as its framework wants, and those
// that are well are left alone.
//
// * Never more than that run, but for those on which the framework does not
//   count any more: it was told that they are lost, or has one too many killed.
// * When nothing is wrong any more, as many run as are wanted, soon, and no
//   instance ends, or is given up, unless there are too many.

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

  // What happens on the machines.
  void Started(const std::string& id);
  void Ended(const std::string& id);
  // The framework takes these for its instances, as far as it was told: those
  // that run, and those that are about to.
  void CountOn(std::set<std::string> ids);

  // Nothing is wrong from now on, and everybody knows what runs.
  void Insist() { insists_ = true; }

  // Those that run and on which the framework counts.
  size_t serving() const;
  // They are as many as are wanted, and no other runs.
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
