// The volumes that Marathon has a record of, and how full they are.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_VOLUMES_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_VOLUMES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct VolumeRecord {
  std::string kind;  // "persistent" or "named".
  std::string app_id;
  std::string name;
  std::string instance_id;
  std::string persistence_id;
  std::string role;
  std::string disk_type;
  int64_t size_mib = 0;
  std::string host;
  std::string agent_id;
  bool agent_gone = false;
  std::string state;  // docs/using/volumes.md lists the states.
  std::string expires_at;
  std::optional<uint64_t> used_bytes;
  bool measuring = false;

  // These are for a named volume.
  std::string copy_id;
  std::vector<std::string> apps;
  std::string reason;       // Why it is closed or has failed.
  bool restorable = false;  // In the answer to a deletion.

  bool host_silent = false;
  bool host_removed = false;  // It is like `agent_gone`, for a named volume.
  bool later_writes = false;  // It is a former copy that never expires.
  // How full its disk is, if that is nearly full and it has much of it.
  int64_t fills_disk_percent = 0;
  std::string replica;  // Set if it belongs to one of several replicas.
  // These are set if its host is lost, and no other replica has its data.
  bool all_replicas_lost = false;
  std::string last_backup;

  // These decide the advice for it.
  std::string backup_of;  // The name by which a restore finds `last_backup`.
  bool no_backup = false;
  bool several_backups = false;  // Each replica has its own latest one.
  bool needed_replica = false;
  // The volume, which may be a companion, that lists such a transfer.
  std::string running_transfer_of;
  std::string failed_restore_of;

  void Read(const Field& in);
};

// /v2/quorate/volumes.
struct VolumeList {
  static constexpr char kSubject[] = "Marathon's list of volumes";

  std::vector<VolumeRecord> volumes;

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_VOLUMES_H_
