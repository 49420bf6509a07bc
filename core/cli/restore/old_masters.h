// Asks the masters that a backup names whether they still run. A restore beside
// one of them would make two clusters with the same keys, addresses and jobs.
//
//   OldMasterSurvey survey(clock, network, backup, {.kind = kind},
//                          [](const OldMasterSurvey::Findings& found) { ... });
//
// Another cluster at an old address is no obstacle, and neither is silence.

#ifndef QUORATE_CORE_CLI_RESTORE_OLD_MASTERS_H_
#define QUORATE_CORE_CLI_RESTORE_OLD_MASTERS_H_

#include <functional>
#include <list>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/cli/restore/restored_parts.h"
#include "core/coordination/registry/registry_backup.h"
#include "core/protocol/client/channel.h"

namespace quorate::cli {

class OldMasterSurvey {
 public:
  struct Options {
    RestoreKind kind = RestoreKind::kAgentsLost;
    // An interrupted restore may run here, at the address of a lost host.
    std::set<std::string> own_addresses = {};
    std::string authorization = {};  // For masters that were set up by hand.
  };
  struct Findings {
    absl::Status refusal;
    std::vector<std::string> warnings;
  };

  // The backup of a cluster from `mesos init` names all master hosts, and
  // `network` must then trust only that cluster's authority. Any other names
  // only its leader. `done` runs in a later turn.
  OldMasterSurvey(io::Clock& clock, io::Network& network,
                  const backup::RegistryBackup& backup, const Options& options,
                  std::function<void(const Findings&)> done);

 private:
  void OnAnswer(const client::Origin& from, const http::Response& answer);
  void Finish();

  const std::string cluster_id_;
  const bool has_certificates_;
  const std::function<void(const Findings&)> done_;
  std::list<client::Channel> channels_;
  size_t pending_ = 0;
  std::set<std::string> running_;
  std::vector<std::string> warnings_;
  io::Timer finish_;
};

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_RESTORE_OLD_MASTERS_H_
