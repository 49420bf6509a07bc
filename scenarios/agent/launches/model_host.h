// The files, users, images and networks of the agent's host in Swarm.Launches,
// and a record of what each container on it was given.

#ifndef QUORATE_SCENARIOS_AGENT_LAUNCHES_MODEL_HOST_H_
#define QUORATE_SCENARIOS_AGENT_LAUNCHES_MODEL_HOST_H_

#include <map>
#include <string>

#include "core/agent/steps.h"
#include "io/containers.h"
#include "scenarios/agent/launches/facts.h"
#include "sim/models/provisioning/remote.h"
#include "sim/world/machine.h"

namespace quorate::scenarios {

// What the backends and the host share. It outlives the agent's processes.
struct HostRecord {
  sim::Remote remote;
  // More members of an image's "config", by reference.
  std::map<std::string, std::string> image_settings;
  // By container id: the calls of the runtime and of the network's plugins.
  std::map<std::string, Facts> calls;
  std::map<std::string, std::string> addresses;
  // The uid that may write to a directory, by its path.
  std::map<std::string, uint32_t> writers;
};

// The backends fail the run if the agent breaks their contracts.
agent::ProvisioningBackends NewModelBackends(sim::Host& host,
                                             HostRecord& record);

class ModelHost {
 public:
  // `host` outlives the object.
  explicit ModelHost(sim::Host& host);

  HostRecord& record() { return record_; }
  // The tag "moving" names an image with the layer "version-N".
  int version() const { return version_; }
  void MoveTag();

  // Writes the file and its directories durably.
  void Install(const std::string& path, const std::string& content);
  // From now on, another program fills all but this share of the disk.
  // With 100, it frees its space again.
  void LeaveFree(uint64_t percent);
  // A reboot does this, because /run is in memory.
  void ClearRuntimeFiles();
  // Returns "" for anything but a file.
  std::string Read(const std::string& path) const;
  // Returns the names in the directory, separated by spaces.
  std::string List(const std::string& path) const;

  // What the container that `spec` is about to start gets.
  Facts Describe(const io::ContainerSpec& spec) const;
  // The layers of the container's root file system, the lowest first.
  std::string LayersOf(const std::string& id) const;

 private:
  void AddImages();
  // Whether both paths exist, and are both files or both directories.
  bool AreAlike(const std::string& a, const std::string& b) const;
  void AddMountedFile(const std::string& source, const std::string& target,
                      Facts& facts) const;
  void AddBundleMounts(const io::ContainerSpec& spec, Facts& facts) const;
  void AddTree(const std::string& path, const std::string& key,
               Facts& facts) const;

  sim::Host& host_;
  HostRecord record_;
  int version_ = 0;
  uint64_t free_percent_ = 100;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_AGENT_LAUNCHES_MODEL_HOST_H_
