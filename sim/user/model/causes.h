// Why a command may fail. Its codes state a cause, and that cause must be a
// fact of the model.

#ifndef QUORATE_SIM_USER_MODEL_CAUSES_H_
#define QUORATE_SIM_USER_MODEL_CAUSES_H_

#include <cstdint>
#include <set>
#include <string>

#include "sim/user/shell/terminal.h"

namespace quorate::sim::stack::model {

using Facts = uint32_t;  // A set of these.
enum Fact : Facts {
  kFault = 1 << 0,       // The cluster is not calm.
  kDeploying = 1 << 1,   // An earlier command has not been seen to end.
  kTransfer = 1 << 2,    // Nor has a move, a backup or a restore.
  kDefect = 1 << 3,      // A program misbehaves.
  kNotRunning = 1 << 4,  // A service lacks its instances.
  kNeedsLost = 1 << 5,   // It needs the party whose fault is permanent.
  kDrained = 1 << 6,
  kNoRoom = 1 << 7,  // Its replicas need more hosts than there are.
  kNoSecret = 1 << 8,
  kNoRegistry = 1 << 9,
  kNoRepository = 1 << 10,
  kApart = 1 << 11,  // Two volumes of one service are on two hosts.
  // The facts above can make work wait. The others can only have it refused.
  kBlocking = (1 << 12) - 1,
  kNoRights = 1 << 12,
  kMissing = 1 << 13,  // The command's object may not exist.
  kExists = 1 << 14,
  kNoVersion = 1 << 15,
  kLosesData = 1 << 16,
  kInUse = 1 << 17,
  kMistake = 1 << 18,      // Its input is wrong on purpose.
  kNewCommit = 1 << 19,    // The cluster has not fetched it yet.
  kServerFault = 1 << 20,  // A fault has hit a server, or the way to one.
};
constexpr Facts If(bool holds, Facts facts) { return holds ? facts : 0; }
std::string NamesOf(Facts facts);

struct Cause {
  Facts any_of = 0;         // One of these must hold.
  bool is_refusal = false;  // The command claims to have changed nothing.
  // If it names a service or a host, the fact must hold for that one.
  std::string app;
  std::string host;
};
// The cause that a failed command states. No fact explains an unknown one.
Cause CauseOf(const Exit& exit);
Cause CauseOf(const std::set<std::string>& codes);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_CAUSES_H_
