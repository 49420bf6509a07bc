// Checks the offline commands of mesos-log on a stopped replica:
//
// * a summary and a listing show what the replica holds;
// * a backup is durable, and a restore gives its entries or refuses damage;
// * a force keeps what was learned, and the votes up to the first gap;
// * a new generation outranks the old one and the operator's floor;
// * an interrupted command leaves no replica that votes with a part of its log;
// * only an intact genesis token that names a replica makes it a member.

#ifndef QUORATE_SIM_SWARMS_LOG_OFFLINE_TOOLS_H_
#define QUORATE_SIM_SWARMS_LOG_OFFLINE_TOOLS_H_

#include "core/log/storage/storage.h"
#include "io/random.h"
#include "sim/swarms/log/replica_disk.h"
#include "sim/swarms/log/replica_model.h"
#include "sim/world/world.h"

namespace quorate::sim {

// `model` has adopted the replica's last start, which had these `options`.
void CheckOfflineTools(World& world, ReplicaDisk& disk,
                       const log::Storage::Options& options,
                       const ReplicaModel& model, io::Random& random);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_OFFLINE_TOOLS_H_
