// An operator forms, grows, shrinks and recovers a log, and makes mistakes
// between any two commands: cloned machines, reverted snapshots, starts with
// default flags, a wrong --quorum or list of peers, and a restore or a force on
// several hosts. Besides what OperatedLog::Check demands:
//
// * after one mistake that spares a majority, the log serves and has every
//   write that it acknowledged;
// * a leader reports a member that was dropped although it declares more;
// * in the end, emptying the replicas that do not follow a leader repairs all.

#ifndef QUORATE_SIM_SWARMS_LOG_MISTAKES_H_
#define QUORATE_SIM_SWARMS_LOG_MISTAKES_H_

#include <cstdint>

#include "io/random.h"
#include "sim/world/world.h"

namespace quorate::sim {

// `choices` makes all of the operator's decisions.
void MakeMistakes(World& world, io::Random& choices, uint64_t mistakes);

// Further settings of production.
struct MistakeOptions {
  bool truncates = false;
  // The log is that of one host from `mesos init`, which declares no quorum.
  // The operator moves, clones and reverts that host.
  bool is_founded = false;
  bool host_decides = false;  // See OperatedLog::LetHostsDecide.
  bool is_unused = false;     // See OperatedLog::OmitUsageMarks.
  // A member is reverted while it is all that two majorities have in common.
  bool takes_turns = false;
};
void MakeMistakes(World& world, io::Random& choices, uint64_t mistakes,
                  const MistakeOptions& options);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_MISTAKES_H_
