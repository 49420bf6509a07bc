// The programs that a follower runs: git, and `mesos deploy` with its builder.
// At most one job runs at a time. Destroying a job ends all its processes, and
// the next job works regardless. No callback runs during the call.

#ifndef QUORATE_CORE_CLI_DEPLOY_WORKSPACE_H_
#define QUORATE_CORE_CLI_DEPLOY_WORKSPACE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/job.h"

namespace quorate::cli::follow {

class Workspace {
 public:
  struct Remote {
    std::string url;
    // A tag counts only if no branch has this name. Empty for the default one.
    std::string branch;
    // The keys that SSH servers have shown before, in the format of OpenSSH.
    std::string known_hosts;
  };

  struct Head {
    std::string commit;
    std::string known_hosts;  // Includes the keys that were seen just now.
  };

  struct Deployment {
    Remote remote;
    // It need not be the head any more. It is empty for a pasted `file`.
    std::string commit;
    std::string file;
    std::string path;       // Within the repository.
    std::string variables;  // They take the place of the project's .env.
    std::vector<std::string> flags;  // For `mesos deploy`.
    int64_t cpus = 0;
    int64_t mem = 0;  // In MiB.
  };

  using Output = std::function<void(absl::string_view)>;

  virtual ~Workspace() = default;

  // Asks the server for the branch's commit, and changes no checkout, so this
  // alone may run beside another job.
  virtual std::unique_ptr<io::Job> FindHead(
      const Remote& remote, std::function<void(absl::StatusOr<Head>)> done) = 0;

  // Fetches the commit, checks it out, and runs `mesos deploy`. `output` gets
  // text as it is written. After a failure, its last line says why.
  virtual std::unique_ptr<io::Job> Deploy(
      const Deployment& deployment, Output output,
      std::function<void(bool succeeded)> done) = 0;
};

// For the workspace of a real follower.
struct GitWorkspaceOptions {
  std::string home;                      // An absolute path without links.
  std::string program;                   // The path of `mesos`.
  std::vector<std::string> environment;  // For that program.
  std::string credentials;
  bool is_confined = false;
};

}  // namespace quorate::cli::follow

#endif  // QUORATE_CORE_CLI_DEPLOY_WORKSPACE_H_
