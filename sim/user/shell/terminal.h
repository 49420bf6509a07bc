// Runs the code of `mesos` on a simulated host without faults.
//
//   mesos.files["/blog/compose.yaml"] = "services: ...";
//   const Exit exit = mesos.Run("deploy /blog --force");
//
// Each call runs the world until the command exits. An exit or an interrupt
// unwinds the command's stack, which closes its connections and cancels its
// timers.

#ifndef QUORATE_SIM_USER_SHELL_TERMINAL_H_
#define QUORATE_SIM_USER_SHELL_TERMINAL_H_

#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/http/message.h"
#include "core/base/json/value.h"
#include "core/cli/commands/session.h"
#include "core/cli/setup/settings.h"
#include "core/cli/views.h"
#include "core/definitions/compose/memory_files.h"
#include "io/job.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/user/shell/backup_site.h"

namespace quorate::sim::stack {

// The Authorization header with the password of `user`.
std::string LoginOf(const std::string& user);

struct Exit {
  // Whether the command has said that canaries wait for their promotion.
  bool held() const;
  bool was_interrupted() const { return absl::IsDeadlineExceeded(status); }

  std::string command;
  io::Instant began;
  // OK stands for the exit status 0, and DeadlineExceeded for an interrupt.
  absl::Status status;
  int code = 0;
  std::string output;  // Both streams.
  std::string standard_output;
  std::string message;          // The last part of the output.
  std::set<std::string> codes;  // See core/protocol/client/causes.h.
};

struct RunOptions {
  std::string user = {};  // If not empty, replaces the terminal's login.
  std::string input = {};
  io::Duration interrupt_after = std::chrono::minutes(6);
  // Must not run the world.
  std::function<void(absl::string_view)> on_output = [](absl::string_view) {};
  std::optional<bool> answer = {};  // To every question. A script has none.
  bool has_terminal = false;        // For all three streams, in place of pipes.
  std::string last_word = {};       // Follows the line, and may have spaces.
};

// A command that a task runs. It knows only the masters' addresses.
struct BackgroundCommand {
  std::function<void(cli::commands::Session&)> main;
  std::vector<std::string> arguments = {};
  std::string login;
  std::function<void(absl::string_view)> on_output;
  std::function<void(bool has_succeeded)> on_exit;
  cli::compose::MemoryFiles files = {};
  io::Duration build_time = {};
  std::function<bool()> build_succeeds = [] { return true; };
  std::map<std::string, std::string> unfetched_paths = {};
  std::function<absl::StatusOr<bool>()> is_on_branch = [] { return true; };
};

class Terminal {
 public:
  // The user also interrupts a command after this long without progress.
  static constexpr io::Duration kWaitLimit = std::chrono::seconds(70);

  struct Options {
    cli::Variables variables;  // Such as MESOS_MASTER.
    std::function<io::Instant()> last_progress;
    std::function<void(const std::string&)> record;  // Gets commands and exits.
    int client_number = 0;                           // See ApiClient.
    Ensemble* ensemble = nullptr;  // For a zk:// URL in `variables`.
  };

  // `world` and `network` outlive this object.
  Terminal(World& world, Network& network, Options options);

  std::string login = LoginOf("alice");  // The Authorization header.
  cli::compose::MemoryFiles files;       // The working directory is "/".
  BackupSite backups;
  bool reuses_images = true;      // Otherwise every deployment builds.
  bool builds_for_arm64 = false;  // Unless it is given a platform.
  std::string default_registry;   // The agents' --docker_registry.
  // An error fails the build.
  std::function<absl::Status(const cli::compose::Build&)> before_build =
      [](const cli::compose::Build&) { return absl::OkStatus(); };

  // Called when a command begins or prints, and before a request that changes
  // something. It must not run the world.
  std::function<void()> on_step = [] {};
  // Called when a command that has printed its progress waits again. It may run
  // other commands.
  std::function<void()> on_wait = [] {};

  // `line` follows the word `mesos`, and is split at spaces.
  Exit Run(const std::string& line, const RunOptions& options = {});
  // Writes `text` to /NAME.json, and deploys that.
  Exit Deploy(const std::string& name, const std::string& text,
              const std::string& flags = "");

  // Runs `command` in `process` beside the caller, until the result is
  // destroyed. It does not run the world.
  std::unique_ptr<io::Job> Start(io::Environment& process,
                                 BackgroundCommand command);

  // Single requests, as a script or the UI sends them.
  using Answer = absl::StatusOr<json::Value>;
  Answer Marathon(const http::Request& request);
  Answer Chronos(const http::Request& request);
  absl::StatusOr<std::string> Master(const http::Request& request,
                                     const std::string& user = "admin");
  absl::StatusOr<cli::State> State();

 private:
  class Invocation;
  class Background;

  template <typename T, typename Request>
  absl::StatusOr<T> Ask(const std::string& user, const Request& request);

  World& world_;
  const Options options_;
  ApiClient host_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_USER_SHELL_TERMINAL_H_
