// An operator who keeps changing the masters' ACLs, so that launches and offer
// operations are refused for a while. The frameworks stay subscribed.

#ifndef QUORATE_SIM_SWARMS_ACL_CHANGES_H_
#define QUORATE_SIM_SWARMS_ACL_CHANGES_H_

#include "io/random.h"
#include "sim/cluster.h"

namespace quorate::sim {

class AclChanges {
 public:
  // `cluster` outlives this object, and its masters are supervised. With
  // `refuses_db`, frameworks may also be refused the role "db".
  AclChanges(Cluster& cluster, bool refuses_db)
      : cluster_(cluster), refuses_db_(refuses_db) {}

  // Draws new ACLs and kills the leader. Each master adopts them when it next
  // starts, so the masters differ meanwhile.
  void Change(io::Random& random);
  // Removes the ACLs and kills all masters, if there has been a change.
  void End();

 private:
  Cluster& cluster_;
  const bool refuses_db_;
  bool changed_ = false;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_ACL_CHANGES_H_
