#include "core/protocol/client/transfers.h"

namespace quorate::client {

void Transfer::Read(const Field& in) {
  in.Required("id", id);
  in.Required("kind", kind);
  in.Required("volume", volume);
  in.Optional("companions", companions);
  in.Required("source", source);
  in.Required("from", from);
  in.Required("to", to);
  in.Required("state", state);
  in.Required("step", step);
  in.Required("bytesDone", bytes_done);
  in.Required("bytesTotal", bytes_total);
  in.Required("switched", switched);
  in.Optional("backup", backup);
  in.Required("error", error);
  in.Optional("codes", codes);
  in.Optional("warnings", warnings);
  in.Optional("newVolumes", new_volumes);
  in.Optional("undoneBy", undone_by);
  in.Optional("pausedSeconds", paused_seconds);
  in.Optional("service", service);
  in.Optional("keptForGood", kept_for_good);
  in.Optional("sourceAgentId", source_agent);
}

void VolumeBackups::Read(const Field& in) {
  in.Required("volume", volume);
  in.Required("instanceId", instance_id);
  in.Required("repository", repository);
  in.Required("everySeconds", every_seconds);
  in.Required("keep", keep);
  in.Required("stopsUsers", stops_users);
  in.Required("overdue", overdue);
  in.Optional("lastSuccess", last_success);
  in.Required("lastError", last_error);
  in.Required("ids", ids);
  in.Optional("sameDisk", same_disk);
  in.Optional("secondCopy", has_rival);
  in.Optional("scope", scope);
  in.Optional("atSeconds", at_seconds);
  in.Optional("companions", companions);
  in.Optional("warnings", warnings);
  in.Optional("hasData", has_data);
}

void TransferList::Read(const Field& in) {
  in.Required("transfers", transfers);
  in.Required("backups", backups);
  in.Optional("leftOut", left_out);
}

}  // namespace quorate::client
