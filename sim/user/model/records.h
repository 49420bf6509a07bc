// What the leaders have stored. The model reads that in place, so no time
// passes and no fault can get in the way.

#ifndef QUORATE_SIM_USER_MODEL_RECORDS_H_
#define QUORATE_SIM_USER_MODEL_RECORDS_H_

#include <map>
#include <string>
#include <vector>

#include "core/coordination/store/store.h"
#include "sim/cluster/stack/stack.h"

namespace quorate::marathon {
class State;
}
namespace quorate::registry {
class RegistryState;
}

namespace quorate::sim::stack::model {

// These return null while there is no leader.
const store::State* DurableRecordsOf(const FrameworkHostGroup& group);
const marathon::State* StateOfMarathon(Stack& stack);
const registry::RegistryState* RegistryOf(Stack& stack);

// The host of each volume's current copy, by the name of the volume. A
// persistent volume has the name of its app.
std::multimap<std::string, std::string> HostsOfVolumes(Stack& stack);
// The volumes of the transfers that are queued or run.
std::vector<std::string> VolumesInTransfer(Stack& stack);
// Whether the volume or the project has a schedule of its own for backups.
bool HasBackupSchedule(Stack& stack, const std::string& id);

// All records of the masters, Marathon and Chronos.
using Records = std::map<std::string, std::string>;
Records AllRecords(Stack& stack);
// The keys that differ, or "". It leaves out the kinds of records that change
// without a command, so a new kind counts unless records.cc lists it.
std::string ChangedKeys(const Records& before, const Records& after,
                        bool volumes_expire);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_RECORDS_H_
