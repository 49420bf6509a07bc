// The file of `mesos export`: a cluster's agents, tasks, roles, apps and jobs.
//
// It is JSON Lines: a header, one record per line, and a checksum.
//
//   {"format":"quorate-export","version":1,"time":1795232274.5}
//   {"agent":{"id":"S0","hostname":"node1",...}}
//   {"app":{"id":"/shop/web",...}}
//   {"end":{"crc32c":"0d4c4e1a"}}
//
// The checksum covers the lines before it, without their line ends. A file that
// was edited on purpose ends with {"end":{}} instead. Records keep the JSON of
// the API that they came from, so their members vary with the source's version.

#ifndef QUORATE_CORE_CLI_MIGRATION_FILE_EXPORT_FILE_H_
#define QUORATE_CORE_CLI_MIGRATION_FILE_EXPORT_FILE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/value.h"

namespace quorate::migration {

// A new kind of record needs a new version; a new member of a record does not.
inline constexpr int kExportVersion = 1;
// Only an export with uploads has this version, so earlier releases read the
// rest.
inline constexpr int kExportVersionWithUploads = 2;
inline constexpr size_t kMaxExportBytes = size_t{1} << 30;
inline constexpr size_t kMaxRecordBytes = size_t{16} << 20;

// The key of a record is the singular of its member's name. Each record is an
// object, and has the string that its comment names in brackets.
struct Export {
  using Records = std::vector<json::Value>;

  double time = 0;  // When the export began, in seconds since 1970.

  // The leader's /state without its lists of agents and frameworks.
  json::Value cluster;
  // [address] The `version` and `flags` of a server. `type` is "master" or
  // "agent", and an agent has its `id`.
  Records servers;
  Records agents;            // [id] From /slaves.
  Records recovered_agents;  // [id] Not yet back after a master's failover.
  Records frameworks;        // [id] From /state, without the lists below.
  Records tasks;             // [id] The active and the unreachable ones.
  Records executors;         // [executor_id]
  Records roles;             // [name] From /roles.
  Records weights;           // [role] WeightInfo.
  Records quotas;            // [role] QuotaConfig, whatever the source's form.
  Records windows;           // maintenance.Window.
  Records down_machines;     // MachineID.

  json::Value marathon;   // /v2/info, or null without a Marathon.
  Records plugins;        // [id]
  Records groups;         // [id] Parents first, and without their members.
  Records apps;           // [id]
  Records pods;           // [id]
  Records instances;      // [appId] The tasks of apps.
  Records pod_instances;  // [podId] From the pods' status.
  Records deployments;    // [id]

  // An object with Chronos' `address`, or null without a Chronos.
  json::Value chronos;
  Records jobs;  // [name]

  // [object] A part of the cluster that could not be read, and the `error`.
  Records omissions;

  // [appId] The files of an app: a `containerPath`, and the `archive` as text.
  Records uploads;
};

// Fails if ParseExport would refuse the result.
absl::StatusOr<std::string> EncodeExport(const Export& cluster);

// The errors state the cause and the remedy: InvalidArgument if `bytes` are not
// an export or exceed a limit, DataLoss if they are damaged or truncated, and
// FailedPrecondition for a later version. The ids of agents, groups, apps, pods
// and jobs are unique in the result.
absl::StatusOr<Export> ParseExport(absl::string_view bytes);
// Parses an export in a process that may use `memory_bytes`. The file and its
// records may take two thirds of that, which leaves room for the work on them.
absl::StatusOr<Export> ParseExport(absl::string_view bytes,
                                   size_t memory_bytes);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_FILE_EXPORT_FILE_H_
