// The export file and the two clusters, as the commands of a migration see
// them. Each function ends the command with the cause if it fails.

#ifndef QUORATE_CORE_CLI_COMMANDS_MIGRATE_CLUSTERS_H_
#define QUORATE_CORE_CLI_COMMANDS_MIGRATE_CLUSTERS_H_

#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/cli/commands/session.h"
#include "core/cli/migration/file/export_file.h"
#include "core/cli/migration/reading/exporter.h"
#include "core/protocol/client/framework_client.h"

namespace quorate::cli::commands {

migration::Export LoadExport(Session& session, const std::string& path);

// Uses TLS as each address says, since one cluster may have it and the other
// not.
migration::Transport TransportOf(Session& session);

// The cluster that --master, --marathon and --chronos name.
migration::ClusterAddress AddressOfThisCluster(Session& session);

// Shows the progress on a terminal, and leaves an error to the caller.
absl::StatusOr<migration::Export> ReadCluster(
    Session& session, migration::Exporter::Options options);
// For an error in reaching this cluster. Adds the flags that may remedy it.
[[noreturn]] void FailWithHint(Session& session, const absl::Status& error);

// Reads no flags of agents, and leaves an error to the caller.
absl::StatusOr<migration::Export> ReadThisCluster(Session& session);

// The cluster that an export came from.
class OldCluster {
 public:
  // Adds --from_master, --from_marathon, --from_chronos and their credentials,
  // so it precedes Session::Parse.
  explicit OldCluster(Session& session);

  // Follows Session::Parse. An address that no flag gives is that in `file`.
  void Open(const migration::Export& file);

  // Reads no flags of agents.
  migration::Export Read();
  Session::Client& marathon();
  Session::Client& chronos();

 private:
  Session::Client& ClientOf(const migration::Service& instances,
                            const client::Service& service);

  Session& session_;
  migration::Transport transport_;
  std::optional<std::string> master_flag_;
  std::optional<std::string> marathon_flag_;
  std::optional<std::string> chronos_flag_;
  std::optional<std::string> credential_flag_;
  std::optional<std::string> marathon_credential_flag_;
  std::optional<std::string> chronos_credential_flag_;
  migration::ClusterAddress address_;
  std::map<std::string, Session::Client> clients_;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MIGRATE_CLUSTERS_H_
