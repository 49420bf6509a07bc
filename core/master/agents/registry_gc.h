// Prunes the registry's lists of unreachable and gone agents. An entry is
// pruned when it is older than --registry_max_agent_age, or when its list holds
// more than --registry_max_agent_count entries, oldest first. The unreachable
// tasks of a pruned agent are forgotten too. The agent of a joined host stays
// until that host returns or leaves.

#ifndef QUORATE_CORE_MASTER_AGENTS_REGISTRY_GC_H_
#define QUORATE_CORE_MASTER_AGENTS_REGISTRY_GC_H_

#include "core/master/state/context.h"
#include "io/clock.h"

namespace quorate::master {

class RegistryGc {
 public:
  // `context` outlives this object.
  explicit RegistryGc(Context& context) : context_(context) {}

  // Prunes after each --registry_gc_interval from now on. The master must lead.
  void Start() { ScheduleNext(); }

 private:
  void ScheduleNext();
  void Collect();

  Context& context_;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_REGISTRY_GC_H_
