// `mesos deploy`: shows what a file would change, submits it, and follows the
// deployment to its end, across failovers of Marathon.
//
// If the file changes nothing, the result is that of any deployment of the same
// apps that still runs. A retry after a lost response therefore reports the
// outcome of the first attempt.

#ifndef QUORATE_CORE_CLI_DEPLOY_DEPLOYER_H_
#define QUORATE_CORE_CLI_DEPLOY_DEPLOYER_H_

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/cli/deploy/definition_file.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/client/deployments.h"
#include "core/protocol/client/framework_client.h"
#include "io/clock.h"

namespace quorate::answers {
class Upload;
}

namespace quorate::cli {

struct DeployOptions {
  bool dry_run = false;
  bool force = false;
  // Stops waiting after this long. The deployment itself goes on.
  std::optional<io::Duration> wait;
  // Has Marathon roll the change back unless the new instances stay up.
  bool verify = false;
  bool detach = false;  // Succeeds as soon as the deployment has started.
  // If not empty, nothing is submitted, and this deployment is followed.
  std::string follow = {};
  // Lets a definition of the root group delete the apps that it does not list,
  // without a warning and even without DefinitionFile::names_root.
  bool replace_root = false;
  // Existing apps and pods keep their numbers of instances.
  bool keep_instances = false;
  // The archives of the apps' files, by digest. Those that Marathon lacks are
  // sent first. May be null.
  std::shared_ptr<const std::map<std::string, std::string>> uploads = nullptr;
  // Has Marathon refuse a change that it would accept with warnings.
  bool strict = false;
  // The dry run fails on a lock, as the deployment would, instead of naming it.
  bool preview_heeds_locks = false;
  // If set, it is asked before a change that may damage data, and returns
  // whether to go on.
  std::function<bool(absl::string_view question)> confirm = nullptr;
  // If set, it is told of the first crash of each app while the deployment goes
  // on.
  std::function<void(const answers::TaskFailure&)> on_crash = nullptr;
  // If set, it gets the lines about each app's progress, instead of `print`.
  std::function<void(int64_t step, const std::string& id,
                     const std::string& line)>
      on_progress = nullptr;
  // Unique to this change. With it, Marathon recognizes a repeated request.
  std::string request_id = {};
  std::string message = {};  // For the history.
  // Whether to wait for a deployment that is in the way, instead of failing. No
  // value if the command offers no such choice.
  std::optional<bool> queue = {};
  // If set, `wait` counts from here, as for a request that is made again.
  std::optional<io::Instant> began = {};
  // If set, it gets the lines about the queue, instead of `print`.
  std::function<void(const std::string& line)> on_queued = nullptr;
  // If set, it is told which deployment goes on without the deployer. The id is
  // empty while Marathon has not answered, and has no value after a refusal.
  std::function<void(const std::optional<std::string>& id, bool undoes_failure)>
      on_ongoing = nullptr;
};

struct DeployResult {
  enum class Kind {
    kSucceeded,
    kError,   // Rejected, or Marathon was unreachable.
    kFailed,  // Accepted, but it failed, was cancelled or did not end in time.
    // Nothing was changed, because the state that the request copies is out of
    // date. The caller reads it again.
    kOutdated,
  };
  Kind kind = Kind::kSucceeded;
  std::string message;
  std::string deployment_id;          // Empty if there was none.
  json::Value dry_run;                // Null if the definition was rejected.
  std::vector<std::string> warnings;  // The lines that were printed for them.
  // The task whose output may explain a failure, or empty.
  std::string task_id = {};
  std::string agent_id = {};
  // The older deployments that go on now that this one has ended.
  std::vector<std::string> awaited_by = {};
  std::vector<answers::AppSummary> apps = {};  // As Marathon showed them last.
  std::vector<std::string> codes = {};         // See client/causes.h.
};

// Marathon cannot tell a second database from a second worker, so it only
// warns, and the user is asked this.
inline constexpr char kTwoWritersQuestion[] =
    "May both write to that volume at once?";
bool HasTwoWriters(const json::Value& dry_run);

class Deployer {
 public:
  static constexpr io::Duration kPollInterval = std::chrono::milliseconds(250);
  // How long Marathon may be unavailable once it has answered.
  static constexpr io::Duration kMaxOutage = std::chrono::minutes(2);

  using Print = std::function<void(const std::string& line)>;
  using Done = std::function<void(const DeployResult&)>;

  // Starts at once. `clock` and `client` outlive the deployer. `done` is called
  // once, and must not destroy it.
  Deployer(io::Clock& clock, client::FrameworkClient& client,
           DefinitionFile file, DeployOptions options, Print print, Done done);

 private:
  using Step = void (Deployer::*)();
  template <typename T>
  using OnAnswer = void (Deployer::*)(const client::Decoded<T>&);

  void Preview();
  void OnPreview(const client::Answer<client::DryRun>& dry_run);
  // Asks about the deployment that has caused `refusal_`. Then waits for its
  // end, or fails with its description.
  void InspectLock();
  void OnLockInspected(const absl::StatusOr<json::Value>& body);
  void LeaveQueue();
  // Uploads the missing files one by one, and then sends the definitions.
  void Submit();
  void OnUploaded(const answers::Upload& answer);
  void OnSubmitted(const client::Answer<client::AcceptedChange>& answer);
  void Inspect();
  void OnInspected(const answers::AppList& answer);
  // Fails if another deployment has undone the file's unchanged definitions.
  void Recheck();
  void OnRechecked(const client::Answer<client::DryRun>& dry_run);
  void Follow(absl::string_view deployment_id);
  void Poll();
  void OnProgress(const answers::DeploymentProgress& progress);
  // Concludes if the deployment need not be awaited, and otherwise polls again.
  void ConcludeOrPoll(const answers::DeploymentProgress& progress);
  void ReportCrash(const answers::AppSummary& app, absl::string_view since);
  // True if the change has joined an earlier deployment, and need not wait for
  // the rest of that.
  bool HasFinishedOwnPart(const answers::DeploymentProgress& progress) const;
  void OnOutcome(const answers::DeploymentProgress& outcome);
  // Prints the warnings of the file's stored apps, and then finishes.
  void Conclude(std::string message);
  // Returns true if it has finished.
  bool FailIfScaledInVain();

  // Names the apps of an array by their ids instead of their positions.
  std::string WithIds(absl::string_view error) const;
  http::Request SummariesRequest() const;
  bool IsInFile(const answers::AppSummary& app) const;
  void Announce(const client::DryRun& dry_run);
  // Prints those warnings that have not been printed yet.
  void Warn(const std::vector<std::string>& lines);

  // Calls `on_answer` on success, and `retry` later if Marathon is unavailable.
  template <typename T>
  client::FrameworkClient::Done Then(OnAnswer<T> on_answer, Step retry);
  void RunLater(Step step);
  // Records `gist`, and returns whether the last one for `subject` differed.
  bool IsNews(const std::string& subject, const std::string& gist);
  // Prints `line` if it is news.
  void Report(const std::string& subject, const std::string& gist,
              const std::string& line);
  void Finish(DeployResult::Kind kind, std::string message,
              const std::vector<std::string>& codes = {});

  io::Clock& clock_;
  client::FrameworkClient& client_;
  const DefinitionFile file_;
  const DeployOptions options_;
  const Print print_;
  const Done done_;

  DeployResult result_;
  client::DryRun preview_;
  std::vector<client::MissingFiles> to_upload_;
  bool submitted_ = false;  // A request that changes something was sent.
  bool finished_ = false;
  absl::Status refusal_;   // Set while another deployment is in the way.
  std::string following_;  // The deployment, or its rollback.
  std::string cursor_;     // If set, the next poll asks only for changes.
  std::string accepted_version_;  // Of the submitted change.
  std::string failure_;           // Set while a rollback is being followed.
  std::string success_;           // Set once a deployment has succeeded.
  std::optional<io::Instant> last_answer_;
  std::map<std::string, std::string> reported_;
  std::set<std::string> warned_;
  std::set<std::string> crashed_;  // The ids of apps.
  io::Timer next_step_;
  io::Timer deadline_;
};

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DEPLOY_DEPLOYER_H_
