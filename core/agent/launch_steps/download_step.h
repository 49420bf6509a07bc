// The launch step that asks a task's framework for the uploaded files that the
// task mounts, and puts them into Launch::archives. The files are not part of
// the task, so the master and the checkpoints do not hold a copy for each one.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_DOWNLOAD_STEP_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_DOWNLOAD_STEP_H_

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/agent/containerizer/launch_step.h"
#include "io/clock.h"

namespace quorate::agent {

class FileDownloadStep final : public LaunchStep {
 public:
  // Sends a message on volumes::kFilesChannel. It may be lost.
  using Send = std::function<void(const std::string& framework_id,
                                  const std::string& data)>;

  FileDownloadStep(io::Clock& clock, Send send)
      : clock_(clock), send_(std::move(send)) {}

  Stage stage() const override { return Stage::kSecrets; }
  void Prepare(Launch& launch, Done done) override;
  void Cancel(const Launch& launch) override;

  void OnMessage(const std::string& framework_id, const std::string& data);

 private:
  using Key =
      std::pair<std::string, std::string>;  // The framework and the name.
  struct Waiter {
    Launch* launch = nullptr;
    Done done;
  };
  // Concurrent launches share one.
  struct Download {
    std::map<std::string, Waiter> waiters;  // By container.
    std::string text;
    int attempts = 0;  // For the next chunk.
    io::Timer retry;
  };

  void Ask(const Key& key);
  void Finish(const Key& key, const absl::Status& status);

  io::Clock& clock_;
  const Send send_;
  std::map<Key, Download> downloads_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_DOWNLOAD_STEP_H_
