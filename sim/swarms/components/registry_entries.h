// Checks the entries that registrars write to their log:
//
// * a snapshot begins when, and only when, the operations since the last one
//   exceed both the threshold and that snapshot's size;
// * a part of a snapshot exceeds its size only for a single item;
// * an entry would be refused if it were cut short, or had a field of a later
//   release at any depth.

#ifndef QUORATE_SIM_SWARMS_COMPONENTS_REGISTRY_ENTRIES_H_
#define QUORATE_SIM_SWARMS_COMPONENTS_REGISTRY_ENTRIES_H_

#include <cstdint>
#include <memory>
#include <string>

#include "core/coordination/registry/registry.pb.h"
#include "io/random.h"
#include "sim/world/world.h"

namespace quorate::sim {

class RegistryEntries {
 public:
  RegistryEntries(World& world, uint64_t snapshot_threshold,
                  uint64_t max_part_bytes);

  // Call this for each payload of the log, in order.
  void Check(const std::string& payload);
  // Adds a field of a later release to `message` or to one of its parts.
  void AddUnknownField(google::protobuf::Message& message);

 private:
  void CheckSchedule(const registry::Batch& batch, uint64_t bytes);

  World& world_;
  const uint64_t snapshot_threshold_;
  const uint64_t max_part_bytes_;
  const std::unique_ptr<io::Random> random_;
  uint64_t operation_bytes_ = 0;
  uint64_t snapshot_bytes_ = 0;
  uint64_t part_bytes_ = 0;  // The size of the snapshot that is being written.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_COMPONENTS_REGISTRY_ENTRIES_H_
