// Brings an export into a cluster: reads the cluster, plans, and sends the
// plan's requests in order. When a request gets no answer, it starts again with
// reading, so it needs no state of its own and may be stopped at any time.

#ifndef QUORATE_CORE_CLI_MIGRATION_IMPORTING_IMPORTER_H_
#define QUORATE_CORE_CLI_MIGRATION_IMPORTING_IMPORTER_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/migration/importing/plan.h"
#include "core/cli/migration/reading/exporter.h"

namespace quorate::migration {

class Importer {
 public:
  // How long the cluster may be unavailable once it has answered.
  static constexpr io::Duration kMaxOutage = std::chrono::minutes(2);

  struct Options {
    Transport transport;
    ClusterAddress cluster;
    Phase phase = Phase::kDefinitions;
    bool dry_run = false;  // Only reads, and reports the expected outcomes.
    OnProgress on_progress = [](size_t, size_t) {};
  };
  // A refused step is no error, and does not stop the later ones.
  using Done = std::function<void(absl::StatusOr<std::vector<ImportStep>>)>;

  // Starts at once. `file` outlives the importer. `done` runs in a later turn,
  // and may destroy the importer.
  Importer(const Export& file, Options options, Done done);

 private:
  using Key = std::pair<std::string, std::string>;  // A step's kind and name.

  void ReadCluster();
  void OnCluster(const absl::StatusOr<Export>& cluster);
  void SendNext();
  void OnAnswer(const absl::Status& status);
  void StartAgain(const absl::Status& cause);
  void Finish(absl::StatusOr<std::vector<ImportStep>> result);

  const Export& file_;
  const Options options_;
  const Done done_;
  std::unique_ptr<Exporter> reader_;
  std::map<ImportStep::Server, ServiceClient> clients_;
  std::vector<ImportStep> steps_;
  size_t next_ = 0;
  std::set<Key> sent_;
  std::set<Key> conflicted_;
  // When the cluster was first read, or a step last ended for the first time.
  std::optional<io::Instant> last_progress_;
  size_t furthest_ = 0;
  io::Timer retry_;
};

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_IMPORTING_IMPORTER_H_
