// Completes a plan with the files of the image and of the host, and writes the
// result into the bundle. All calls block.

#ifndef QUORATE_CORE_AGENT_OCI_BUNDLE_WRITER_H_
#define QUORATE_CORE_AGENT_OCI_BUNDLE_WRITER_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/launch_steps/options.h"
#include "core/agent/oci/container_plan.h"
#include "core/agent/oci/users.h"
#include "io/container_runtime.h"
#include "io/disk.h"

namespace quorate::agent {

class BundleWriter {
 public:
  static constexpr char kConfigFile[] = "/config.json";

  BundleWriter(io::Disk& disk, io::ContainerRuntime& runtime,
               std::string bundle)
      : disk_(disk), runtime_(runtime), bundle_(std::move(bundle)) {}

  // Writes config.json and opens the sandbox to the container's user. Returns
  // the container's command line.
  absl::StatusOr<std::vector<std::string>> WriteConfig(
      ContainerPlan plan, const RuntimeOptions& options,
      const io::RuntimeHost& host);

  // After WriteConfig, the value for io::Isolation::stop_signal.
  int stop_signal() const { return stop_signal_; }
  // After WriteConfig, the value for Launch::unmounted_volumes.
  const std::string& unmounted_volumes() const { return unmounted_volumes_; }

  // Writes the description of a further process. If `user` is empty, it runs as
  // the container's user.
  absl::Status WriteProcess(OciExec exec, const std::string& user,
                            const std::string& path);

  // Locates the named volumes, which WriteConfig initializes.
  void set_work_dir(std::string work_dir) { work_dir_ = std::move(work_dir); }

 private:
  absl::StatusOr<io::UserIds> Resolve(const UserChoice& user,
                                      const std::vector<std::string>& groups);
  absl::Status AddEnvFiles(ContainerPlan* plan);
  absl::Status AddDockerDefaults(const StoredImage& image,
                                 const io::RuntimeHost& host,
                                 ContainerPlan* plan);
  absl::Status AddUser(const StoredImage& image, ContainerPlan* plan);
  absl::Status InitializeNamedVolumes(const ContainerPlan& plan);
  absl::Status AddDevices(ContainerPlan* plan);
  absl::Status AddSeccomp(const io::RuntimeHost& host, ContainerPlan* plan);

  io::Disk& disk_;
  io::ContainerRuntime& runtime_;
  const std::string bundle_;
  std::string work_dir_;
  int stop_signal_ = 0;
  std::string unmounted_volumes_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_BUNDLE_WRITER_H_
