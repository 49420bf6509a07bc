// The machine as a command that an operator runs there sees it: its variables,
// its files with their owners, its other programs and its units.
//
//   RETURN_IF_ERROR(host.WriteFile("/etc/mesos-agent/ip", ip, 0644));
//   RETURN_IF_ERROR(host.units().Enable({"mesos-agent"}));
//
// A command is sequential code, so every call blocks. Those of Programs and
// Units run the event loop meanwhile, and the simulator may end the command in
// them. Neither a callback nor a destructor may therefore make these calls.

#ifndef QUORATE_IO_LOCAL_HOST_H_
#define QUORATE_IO_LOCAL_HOST_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/disk.h"
#include "io/network.h"

namespace quorate::io {

class Programs {
 public:
  struct Call {
    std::vector<std::string> arguments;  // The first is as for Find.
    // "NAME=VALUE". The program also gets the caller's PATH and HOME, and its
    // settings for proxies and certificates.
    std::vector<std::string> environment = {};
    std::string directory = "/";
    // Gets the end of standard error from time to time. An error kills the
    // program, and is its result.
    std::function<absl::Status(absl::string_view)> check_errors = {};
  };
  struct Result {
    // An error, with the end of `errors`, unless it exits with 0. NotFound if
    // there is no such program.
    absl::Status status;
    std::string output = {};  // The last megabyte of each stream.
    std::string errors = {};
  };

  virtual ~Programs() = default;

  // The path of a program in PATH or in the system's directories, or NotFound.
  virtual absl::StatusOr<std::string> Find(const std::string& name) = 0;
  virtual Result Run(const Call& call) = 0;
};

// The service manager, which starts a unit again when its program ends.
class Units {
 public:
  using Names = std::vector<std::string>;
  struct State {
    bool is_installed = false;
    bool is_running = false;
    bool is_stopping = false;
    int exit_status = 0;  // That of its last process.
  };

  virtual ~Units() = default;

  // False on a machine without systemd, where all other calls fail.
  virtual bool IsAvailable() = 0;
  // One for each name, also for a unit that does not exist.
  virtual absl::StatusOr<std::vector<State>> States(const Names& names) = 0;

  // These four may be repeated. Stop returns once the programs have ended.
  virtual absl::Status Start(const Names& names) = 0;
  virtual absl::Status Stop(const Names& names) = 0;
  // These decide durably whether each boot starts the units, and no more.
  virtual absl::Status Enable(const Names& names) = 0;
  virtual absl::Status Disable(const Names& names) = 0;

  // Sends SIGTERM, or else SIGKILL, to all processes of a unit.
  virtual absl::Status Signal(const std::string& name, bool kills) = 0;
  // The last lines of its output.
  virtual absl::StatusOr<std::string> Journal(const std::string& name) = 0;
};

struct InterfaceAddress {
  std::string device;
  std::string ip;
};

struct HostRoute {
  std::string device;
  uint32_t destination = 0;  // In host byte order.
  int prefix_bits = 0;
};

class LocalHost {
 public:
  virtual ~LocalHost() = default;

  // ---- This process ----

  virtual std::map<std::string, std::string> Variables() = 0;
  // Programs that it starts later see the change. No value removes `name`.
  virtual void SetVariable(const std::string& name,
                           const std::optional<std::string>& value) = 0;
  std::optional<std::string> Variable(const std::string& name);
  virtual absl::StatusOr<std::string> WorkingDirectory() = 0;
  // `path` from the root, without "." and "..". It need not exist.
  absl::StatusOr<std::string> AbsolutePath(const std::string& path);
  virtual bool IsRoot() = 0;
  virtual int64_t ProcessId() = 0;
  // True if it gets less than a tenth of a core. Finding out takes a moment.
  virtual bool IsShortOfCpu() = 0;

  // ---- Files. Paths are absolute, and errors are as for Disk. ----

  virtual Disk& disk() = 0;
  // Follows links, unlike Disk::Stat, and also those to a pipe.
  virtual bool Exists(const std::string& path) = 0;
  // Reads a small file, which may be a pipe or in /proc. The path may be
  // relative.
  virtual absl::StatusOr<std::string> ReadFile(const std::string& path) = 0;
  // Creates or overwrites a file that has exactly `mode` before it has any
  // content. It syncs nothing.
  virtual absl::Status WriteFile(const std::string& path,
                                 absl::string_view content, uint32_t mode) = 0;
  // AlreadyExists if there is such a file. It appears whole or not at all, and
  // has exactly `mode`. The path may be relative.
  virtual absl::Status CreateFile(const std::string& path,
                                  absl::string_view content, uint32_t mode) = 0;
  // Replaces a file atomically and durably. It keeps its owner and its mode; a
  // new one gets `mode`.
  virtual absl::Status ReplaceFile(const std::string& path,
                                   absl::string_view content,
                                   uint32_t mode) = 0;
  virtual absl::Status SetMode(const std::string& path, uint32_t mode) = 0;
  // NotFound for an unknown group.
  virtual absl::Status SetGroup(const std::string& path,
                                const std::string& group) = 0;
  // The names are as in FileInfo. It follows no link.
  virtual absl::Status SetOwnerOfTree(const std::string& path,
                                      const std::string& user,
                                      const std::string& group) = 0;
  // What disk() creates from now on lacks these permissions. Returns the
  // former mask.
  virtual uint32_t SetFileMask(uint32_t mask) = 0;
  // Unmounts whatever is mounted at or below the real path `tree`.
  virtual absl::Status DetachMounts(const std::string& tree) = 0;
  // False if either is missing.
  virtual bool AreOnOneDisk(const std::string& a, const std::string& b) = 0;

  // ---- Its network ----

  virtual std::string Name() = 0;
  // Those of IPv4, on the devices that are up.
  virtual absl::StatusOr<std::vector<InterfaceAddress>> Addresses() = 0;
  virtual absl::StatusOr<std::vector<HostRoute>> Routes() = 0;
  // The address from which it would connect to `server`. It sends nothing.
  virtual absl::StatusOr<std::string> SourceAddress(const Endpoint& server) = 0;
  // Occupies a port until the result is destroyed. A TCP port also accepts
  // connections. The message of an error has only the cause.
  virtual absl::StatusOr<std::shared_ptr<void>> HoldPort(const Endpoint& at,
                                                         bool is_tcp) = 0;

  virtual Programs& programs() = 0;
  virtual Units& units() = 0;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_LOCAL_HOST_H_
