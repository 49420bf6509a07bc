// An OCI runtime, in production runc or crun, and the facts about the machine
// that a container's configuration needs.
//
// A bundle is a directory with a config.json and a rootfs.

#ifndef QUORATE_IO_CONTAINER_RUNTIME_H_
#define QUORATE_IO_CONTAINER_RUNTIME_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/containers.h"
#include "io/isolation.h"
#include "io/job.h"
#include "io/sandbox_path.h"

namespace quorate::io {

struct UserIds {
  uint32_t uid = 0;
  uint32_t gid = 0;
  std::vector<uint32_t> groups;  // Supplementary.
  std::string home;
};

struct DeviceNode {
  std::string path;
  bool block = false;  // Otherwise a character device.
  uint32_t major = 0;
  uint32_t minor = 0;
  uint32_t mode = 0;
  uint32_t gid = 0;
};

struct RuntimeHost {
  std::string architecture;  // As in image manifests: "amd64".
  // The capabilities that this process can pass on, one bit each.
  uint64_t capabilities = 0;
  // A static program that can be a container's pid 1: `init PROGRAM ARG...`.
  // With --forward before PROGRAM, it passes signals from outside on to it.
  std::string init_program;
  std::string hostname;
  // The highest RLIMIT_NOFILE that this process can pass on; 0 if unknown.
  uint64_t max_open_files = 0;
  bool lacks_x32 = false;  // The kernel has no system calls of the x32 ABI.
  std::string apparmor_profile = {};  // For all containers; empty for none.
  bool counts_swap = false;           // Cgroups can limit the use of swap.
};

class ContainerRuntime {
 public:
  virtual ~ContainerRuntime() = default;

  // Fails, and says what is missing, if this process cannot run bundles.
  virtual absl::StatusOr<RuntimeHost> Host() = 0;

  // The "cgroupsPath" of a cgroup `name` inside the cgroup that the container
  // of `spec` will have.
  virtual std::string CgroupPath(const ContainerSpec& /*spec*/,
                                 const std::string& name) {
    return name;
  }

  // Rewrites a launch so that it starts the container of `bundle`.
  virtual void RunBundle(const std::string& bundle, ContainerSpec* spec,
                         Isolation* isolation) = 0;
  // Rewrites a launch so that it starts the process that `process_file`
  // describes inside the running container of `bundle`.
  virtual void JoinBundle(const std::string& bundle,
                          const std::string& process_file, ContainerSpec* spec,
                          Isolation* isolation) = 0;
  // Releases what the runtime holds for `bundle`. OK if that is nothing.
  virtual std::unique_ptr<Job> Delete(const std::string& bundle,
                                      Job::Done done) = 0;

  // The remaining calls block: run them on a WorkQueue.

  // Precedes RunBundle. All later calls for `bundle` use this runtime, even if
  // the agent has restarted with another.
  virtual absl::Status ClaimBundle(const std::string& /*bundle*/) {
    return absl::OkStatus();
  }

  // A regular file of at most 1 MB in the bundle's root file system. Symbolic
  // links resolve within that file system. NotFound if it is missing.
  virtual absl::StatusOr<std::string> ReadImageFile(
      const std::string& bundle, const std::string& path) = 0;
  // NotFound if the host has no such user.
  virtual absl::StatusOr<UserIds> FindHostUser(const std::string& name) = 0;
  // The device at `path`, or all devices below it.
  virtual absl::StatusOr<std::vector<DeviceNode>> ListDevices(
      const std::string& path) = 0;
  // Lets `user` write to a directory, in addition to the users that can
  // already. Does nothing for any other kind of file.
  virtual absl::Status GrantAccess(const SandboxPath& path,
                                   const UserIds& user) = 0;
  // Makes `user` the owner of a directory that belongs to root or to the user
  // `from`. Otherwise, and in a runtime without owners, it is GrantAccess.
  virtual absl::Status GiveDirectory(const SandboxPath& path,
                                     const UserIds& user, uint32_t /*from*/) {
    return GrantAccess(path, user);
  }
  // A regular file of at most 1 MB, read with the rights of the host's user
  // `user`, or of this process if that is empty. If `path.relative` is empty,
  // `path.root` is the file.
  virtual absl::StatusOr<std::string> ReadFileAs(const SandboxPath& /*path*/,
                                                 const std::string& /*user*/) {
    return absl::UnimplementedError("this runtime cannot read files");
  }
  // Creates a directory in the bundle's root file system unless it exists, and
  // returns its path on the host. Links resolve as for ReadImageFile.
  virtual absl::StatusOr<std::string> MakeImageDirectory(
      const std::string& /*bundle*/, const std::string& /*path*/) {
    return absl::UnimplementedError("this runtime cannot create directories");
  }
  // If `volume` is empty, durably gives it the files, the owner and the mode of
  // the directory `path` in the bundle's root file system. Completes what a
  // crash has interrupted. NotFound if `volume` is empty and `path` is missing.
  virtual absl::Status FillVolume(const std::string& /*bundle*/,
                                  const std::string& /*path*/,
                                  const std::string& /*volume*/) {
    return absl::UnimplementedError(
        "this runtime cannot copy an image's files");
  }
};

}  // namespace quorate::io

#endif  // QUORATE_IO_CONTAINER_RUNTIME_H_
