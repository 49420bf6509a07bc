// The moves, backups and restores of volumes.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_TRANSFERS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_TRANSFERS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct Transfer {
  std::string id;
  std::string kind;  // "move", "backup", "restore" or "revert".
  std::string volume;
  std::vector<std::string> companions;  // The volumes that move with it.
  std::string source;  // The id of the copy that was current at the start.
  std::string from;
  std::string to;
  std::string state;  // "queued", "running", "succeeded" or "failed".
  std::string step;
  int64_t bytes_done = 0;
  int64_t bytes_total = 0;  // 0 if it is unknown.
  bool switched = false;
  std::string backup;
  std::string error;
  std::vector<std::string> warnings;
  std::vector<std::string> new_volumes;  // A restore with --as creates them.
  std::string undone_by;  // The transfer that returns its users to the source.
  double paused_seconds = 0;
  std::string service;  // Set if the volume stands for all of its replicas.
  bool kept_for_good = false;           // The source never expires.
  std::string source_agent;             // Set once it has switched.
  std::vector<std::string> codes = {};  // The causes of `error`.

  bool ended() const { return state == "succeeded" || state == "failed"; }
  void Read(const Field& in);
};

struct VolumeBackups {
  std::string volume;
  std::string instance_id;
  std::string repository;  // Only for administrators.
  int64_t every_seconds = 0;
  int64_t keep = 0;
  bool stops_users = false;
  bool overdue = false;
  std::string last_success;
  std::string last_error;
  std::vector<std::string> ids;
  // These describe the last backup.
  bool same_disk = false;
  std::vector<std::string> companions;
  std::vector<std::string> warnings;
  std::string scope;        // The service or project whose schedule it has.
  int64_t at_seconds = -1;  // The time of day in UTC, if there is one.
  // False for a volume that is deleted, or awaits its first use or its import.
  bool has_data = true;
  bool has_rival = false;  // See backup::Rivals.

  void Read(const Field& in);
};

// /v2/quorate/transfers.
struct TransferList {
  static constexpr char kSubject[] = "Marathon's list of transfers";

  std::vector<Transfer> transfers;
  std::vector<VolumeBackups> backups;
  std::vector<std::string> left_out;  // Why a request skips some volumes.

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_TRANSFERS_H_
