#include "core/protocol/client/volumes.h"

namespace quorate::client {

void VolumeRecord::Read(const Field& in) {
  in.Optional("replica", replica);
  in.Optional("allReplicasLost", all_replicas_lost);
  in.Optional("lastBackup", last_backup);
  in.Optional("backupOf", backup_of);
  in.Optional("noBackup", no_backup);
  in.Optional("severalBackups", several_backups);
  in.Optional("neededReplica", needed_replica);
  in.Optional("runningTransferOf", running_transfer_of);
  in.Optional("failedRestoreOf", failed_restore_of);
  in.Optional("hostSilent", host_silent);
  in.Optional("hostRemoved", host_removed);
  in.Optional("laterWrites", later_writes);
  in.Optional("fillsDiskPercent", fills_disk_percent);
  in.Required("kind", kind);
  in.Required("name", name);
  in.Required("host", host);
  // The masters no longer know the name of a host that has left.
  in.Optional("hostName", host);
  in.Required("agentId", agent_id);
  in.RequiredIf(kind == "persistent", "agentGone", agent_gone);
  in.Required("state", state);
  in.RequiredIf(state == "kept", "expiresAt", expires_at);
  const bool persistent = kind == "persistent";
  in.RequiredIf(persistent, "appId", app_id);
  in.RequiredIf(persistent, "instanceId", instance_id);
  in.RequiredIf(persistent, "persistenceId", persistence_id);
  in.RequiredIf(persistent, "role", role);
  in.RequiredIf(persistent, "type", disk_type);
  in.RequiredIf(persistent, "size", size_mib);
  in.RequiredIf(kind == "named", "copyId", copy_id);
  in.RequiredIf(kind == "named", "apps", apps);
  in.Optional("reason", reason);
  in.Optional("usedBytes", used_bytes);
  in.Optional("measuring", measuring);
  in.Optional("restorable", restorable);
}

void VolumeList::Read(const Field& in) { in.Required("volumes", volumes); }

}  // namespace quorate::client
