// The common part of the simulated backends.

#ifndef QUORATE_SIM_MODELS_PROVISIONING_BACKEND_H_
#define QUORATE_SIM_MODELS_PROVISIONING_BACKEND_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "io/environment.h"
#include "io/job.h"
#include "sim/models/provisioning/remote.h"
#include "sim/world/machine.h"
#include "sim/world/process_disk.h"

namespace quorate::sim {

class Backend {
 public:
  // The references outlive the backend. `environment` is a process of `host`.
  Backend(Host& host, io::Environment& environment, Remote& remote);

 protected:
  // After the delay, runs `work` unless `behavior` has an error, then `done`.
  // Nothing runs if the job is destroyed or the process dies before.
  std::unique_ptr<io::Job> Start(const Remote::Behavior& behavior,
                                 std::function<absl::Status()> work,
                                 io::Job::Done done);

  // Creates the parents too. Syncs nothing.
  absl::Status WriteFile(const std::string& path, const std::string& content);
  // Writes over the former content, without emptying the file first.
  absl::Status OverwriteFile(const std::string& path,
                             const std::string& content);

  static std::string BaseName(const std::string& path) {
    return path.substr(path.rfind('/') + 1);
  }
  static std::string DirName(const std::string& path) {
    return path.substr(0, path.rfind('/'));
  }

  Host& host_;
  Remote& remote_;
  // The host's disk as a helper process sees it, with the disk's faults.
  ProcessDisk disk_;
  io::Clock& clock_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_MODELS_PROVISIONING_BACKEND_H_
