#include "sim/swarms/components/registry_entries.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <vector>

#include "core/coordination/registry/registrar.h"

namespace quorate::sim {
namespace {

int ItemsIn(const google::protobuf::Message& message) {
  const auto& access = *message.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  access.ListFields(message, &fields);
  int items = 0;
  for (const auto* field : fields)
    items += field->is_repeated() ? access.FieldSize(message, field) : 1;
  return items;
}

}  // namespace

RegistryEntries::RegistryEntries(World& world, uint64_t snapshot_threshold,
                                 uint64_t max_part_bytes)
    : world_(world),
      snapshot_threshold_(snapshot_threshold),
      max_part_bytes_(max_part_bytes),
      random_(world.NewRandom("registry entries")) {}

void RegistryEntries::AddUnknownField(google::protobuf::Message& message) {
  constexpr int kUnusedFieldNumber = 9999;
  const auto& access = *message.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> parts;
  access.ListFields(message, &parts);
  std::erase_if(parts, [](auto* field) { return !field->message_type(); });
  if (parts.empty() || random_->Below(4) == 0)
    return access.MutableUnknownFields(&message)->AddVarint(kUnusedFieldNumber,
                                                            1);
  const auto* part = parts[random_->Below(parts.size())];
  AddUnknownField(part->is_repeated()
                      ? *access.MutableRepeatedMessage(&message, part, 0)
                      : *access.MutableMessage(&message, part));
}

void RegistryEntries::Check(const std::string& payload) {
  absl::StatusOr<registry::Batch> batch = registry::ParseBatch(payload);
  if (!batch.ok()) return world_.Fail(batch.status().ToString());
  CheckSchedule(*batch, payload.size());
  if (random_->Below(8) != 0) return;
  AddUnknownField(*batch);
  const auto newer = registry::ParseBatch(batch->SerializeAsString());
  const auto cut = registry::ParseBatch(payload.substr(0, payload.size() - 1));
  if (!absl::IsUnimplemented(newer.status()) || !absl::IsDataLoss(cut.status()))
    world_.Fail("an entry that a registrar cannot read is accepted");
}

void RegistryEntries::CheckSchedule(const registry::Batch& batch,
                                    uint64_t bytes) {
  const bool is_due =
      operation_bytes_ > std::max(snapshot_threshold_, snapshot_bytes_);
  if (!batch.has_snapshot()) {
    // A leader's introduction does not wait for a snapshot.
    if (is_due && !batch.operations(0).has_update_master())
      world_.Fail("a snapshot is overdue");
    operation_bytes_ += bytes;
    return;
  }
  if (!is_due) world_.Fail("a snapshot is written before it is due");
  if (bytes > max_part_bytes_ && ItemsIn(batch.snapshot().registry()) > 1)
    world_.Fail("a part of a snapshot is too large");
  part_bytes_ = bytes + (batch.snapshot().first() ? 0 : part_bytes_);
  if (!batch.snapshot().last()) return;
  snapshot_bytes_ = part_bytes_;
  operation_bytes_ = 0;
}

}  // namespace quorate::sim
