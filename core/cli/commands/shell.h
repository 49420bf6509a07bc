// What a `mesos` command needs from the machine that it runs on. The program
// implements it with its own process, and the simulator with a simulated one.

#ifndef QUORATE_CORE_CLI_COMMANDS_SHELL_H_
#define QUORATE_CORE_CLI_COMMANDS_SHELL_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "core/coordination/election/election.h"
#include "core/definitions/compose/project.h"
#include "core/hosts/joiner.h"
#include "core/protocol/volumes/archive.h"
#include "io/environment.h"
#include "io/local_host.h"
#include "io/terminal.h"

namespace quorate::auth {
class Cipher;
}
namespace quorate::cli::compose {
struct Build;
class BuildSources;
}  // namespace quorate::cli::compose

namespace quorate::cli::commands {

class BackupHost;
class HostTools;

// Each is empty if nothing names the server.
struct Servers {
  std::string master;
  std::string marathon;
  std::string chronos;
  // Whether a flag or a profile chose the cluster. This host's own ports are
  // then no fallback.
  bool chosen = false;
  // True if no flag or profile names any server. One that is not named is then
  // looked for at its default port first.
  bool prefers_defaults = false;
  // Where to look for a Marathon that the masters do not list, as during its
  // failover, unless the cluster is `chosen`.
  std::string fallback_marathon = "127.0.0.1";
  // Whether a variable names the masters, which also rules out that fallback.
  bool master_is_named = false;

  enum class Route {
    kDirect,
    // A master opens a tunnel to any server that cannot be reached directly.
    kDirectOrTunnel,
    // `master` need not be a master's own address, and all connections are
    // tunnels through it.
    kTunnel,
  };
  Route route = Route::kDirect;
  // What to tell the user if the masters refuse the login; may be empty.
  std::string login_advice = {};

  bool empty() const {
    return master.empty() && marathon.empty() && chronos.empty();
  }
};

// Here a path may also be relative to the working directory.
class UserFiles : public compose::Files {
 public:
  // Reads standard input if there is no path. Stops after `limit` bytes.
  virtual absl::StatusOr<std::string> ReadUpTo(
      const std::optional<std::string>& path, size_t limit) const = 0;
  // False for a directory or a pipe.
  virtual bool IsRegularFile(const std::string& path) const = 0;
  // The paths below `directory` that are not hidden, in any order.
  virtual absl::StatusOr<std::vector<std::string>> List(
      const std::string& directory) const = 0;
  // Follows `path` if it is a link. Links below it stay links.
  virtual absl::StatusOr<volumes::Archive> Pack(
      const std::string& path) const = 0;
  // Resolves links and appends a slash. Empty if the path does not exist.
  virtual std::string RealPrefix(const std::string& path) const = 0;
};

// A built image as a registry stores it, with uncompressed layers.
struct ExportedImage {
  std::string manifest;
  // Returns exactly `length` bytes of a blob.
  std::function<absl::StatusOr<std::string>(const std::string& digest,
                                            uint64_t offset, size_t length)>
      read;
  bool has_hidden_steps = false;  // See compose::HasHiddenSteps.
};

class Shell {
 public:
  virtual ~Shell() = default;

  // ---- The process ----

  // Called once the command line has been accepted.
  virtual void StartLogging() {}
  // For a command that runs as a daemon. Others log only errors.
  virtual void LogProgress() {}
  virtual io::Clock& clock() = 0;
  virtual io::LocalHost& host() = 0;
  virtual HostTools& tools() = 0;
  // For a simulated cluster that `mesos init` has not founded, and whose hosts
  // therefore have neither keys nor restic.
  virtual std::shared_ptr<BackupHost> OtherBackupHost() { return nullptr; }
  // The simulator ends a command by unwinding its stack from one of these two,
  // so neither a callback nor a destructor may call them.
  virtual void RunLoopUntil(const std::function<bool()>& done) = 0;
  // Gets the causes that the command has found for its failure so far.
  virtual void OnCauses(const std::set<std::string>& /*codes*/) {}
  // Does not return.
  virtual void Exit(int code) = 0;

  // ---- The terminal and the user's files ----

  virtual io::Terminal& terminal() = 0;
  // Reads a line of standard input, which a terminal does not show.
  std::string ReadSecret() { return terminal().ReadHiddenLine("Secret: "); }
  // The same, but only from a terminal.
  std::optional<std::string> PromptForSecret();
  bool IsInteractive();
  // The width of the terminal at `fd`, or 0 if a program may read that output.
  size_t Columns(int fd);
  // Asks a question that takes yes or no, if a user is at the terminal.
  std::optional<bool> Confirm(absl::string_view question);
  virtual absl::TimeZone TimeZone() = 0;
  virtual const UserFiles& files() = 0;
  // Returns the variables and the working directory, and no files yet.
  virtual absl::StatusOr<compose::LoadOptions> LoadOptions() = 0;
  // Returns "REPOSITORY@sha256:...". An empty `builder` is buildah or docker.
  virtual absl::StatusOr<std::string> BuildAndPush(
      const std::string& builder, const std::string& repository,
      const compose::Build& build) = 0;
  virtual absl::StatusOr<ExportedImage> BuildAndExport(
      const std::string& builder, const std::string& repository,
      const compose::Build& build) = 0;
  // If this is null, the cluster is asked for neither images nor logins.
  virtual std::shared_ptr<compose::BuildSources> NewBuildSources() {
    return nullptr;
  }

  // ---- The checkout of a Git follower. Other commands have none. ----

  // The paths whose content git has not fetched, each with what it is instead,
  // such as "an empty submodule".
  virtual absl::StatusOr<std::map<std::string, std::string>> UnfetchedPaths() {
    return std::map<std::string, std::string>();
  }
  // Asks the Git server whether the branch still has the commit.
  virtual absl::StatusOr<bool> IsCommitOnBranch() { return true; }

  // ---- Cryptography ----

  virtual const hosts::Pki& pki() = 0;
  virtual const auth::Cipher& cipher() = 0;
  // `plain` outlives the result and its networks. A certificate with
  // `other_server_name` is also good for any address.
  virtual hosts::Trust Trust(io::Network& plain,
                             const std::string& other_server_name) = 0;
  // These are paths. Only `authority` is required.
  struct TlsFiles {
    std::string authority;
    std::string certificate = {};
    std::string key = {};
  };
  // It ignores the user's variables. Without `files`, it has no TLS.
  virtual std::unique_ptr<io::Environment> NewTlsEnvironment(
      const std::optional<TlsFiles>& files) = 0;

  // ---- The way to the cluster ----

  // Returns the Authorization header for --credential, which may be empty.
  virtual absl::StatusOr<std::string> Authorization(
      const std::optional<std::string>& credential);
  // Whether the user's variables turn TLS on.
  virtual absl::StatusOr<bool> IsTlsConfigured() = 0;
  // Has the TLS settings of those variables, and lives as long as this object.
  // `other_server_name` is as for Trust.
  virtual absl::StatusOr<io::Environment*> NewEnvironment(
      bool force_tls, const std::string& other_server_name) = 0;
  // Returns a TLS layer above `plain`, or null in a world without TLS.
  virtual absl::StatusOr<std::unique_ptr<io::Network>> NewTls(
      io::Network& /*plain*/) {
    return nullptr;
  }
  virtual absl::StatusOr<std::string> ResolveIp(const std::string& host) = 0;
  // Returns NotFound if no name resolves.
  virtual absl::StatusOr<election::MasterLocation> ResolveMasters(
      const std::string& masters, io::Duration timeout) = 0;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_SHELL_H_
