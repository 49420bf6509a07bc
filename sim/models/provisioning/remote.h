// What simulated agents reach outside the cluster: image registries, file
// servers and CNI plugins. A scenario fills it in and reads its counters.

#ifndef QUORATE_SIM_MODELS_PROVISIONING_REMOTE_H_
#define QUORATE_SIM_MODELS_PROVISIONING_REMOTE_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "io/clock.h"
#include "sim/models/provisioning/kernel_network.h"

namespace quorate::sim {

struct Remote {
  // How a request is answered.
  struct Behavior {
    io::Duration delay = std::chrono::milliseconds(200);
    absl::Status error;  // Reported after the delay.
  };
  struct Image {
    std::vector<std::string> layers = {"base"};  // Names, the lowest first.
    std::string command = "sleep 1000000";       // The script of its CMD.
    std::string credentials;  // If not empty, a pull must present these.
    Behavior behavior;
    bool stalls = false;       // No data arrives during the delay.
    std::string health_check;  // The script of its HEALTHCHECK, or empty.
    std::vector<std::string> volumes;
    std::string architecture = "amd64";
  };
  struct File {
    std::string content;
    Behavior behavior;
  };

  // What a master's own registry has of one project, by digest.
  struct Repository {
    std::map<std::string, std::string> manifests;
    std::map<std::string, std::string> blobs;
    std::map<std::string, std::string> tags = {};  // The digest of each.
  };
  using Repositories = std::map<std::string, Repository>;  // By project.

  std::map<std::string, Repositories> built;  // By the master's address.
  std::map<std::string, Image> images;        // By full reference.
  std::map<std::string, File> files;          // By URL.
  Behavior unpack;
  Behavior cni_add;
  Behavior cni_delete;

  // Requests that have started, by reference or URL.
  std::map<std::string, int> requests;
  // Completed work, by layer name.
  std::map<std::string, int> layer_downloads;
  std::map<std::string, int> layer_unpacks;
  // Root file systems that are mounted: the layers' directories, by bundle.
  std::map<std::string, std::vector<std::string>> mounts;
  // By host name. Only agents with an entry can join the cluster network.
  std::map<std::string, KernelNetwork> kernels;
  absl::Status registry_error;  // Every request for an image fails with this.
  std::map<std::string, std::string> passwords;  // By registry.
  Behavior runtime_delete;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_MODELS_PROVISIONING_REMOTE_H_
