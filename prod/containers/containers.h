// io::Containers on Linux.
//
// A container is a session (a nested one, a process group) and the descendants
// of its leader. Two optional parts close the gaps in that:
//
// * A supervisor (prod/platform/process/supervision.h) leads the container. It
// adopts
//   daemons, so that they stay descendants, and keeps the exit status.
// * A cgroup holds every process whatever it does, and enforces limits.
//
// A container ends when its main process does; the others are then killed.
// Records (records.h) let a restarted process find what runs.

#ifndef QUORATE_PROD_CONTAINERS_CONTAINERS_H_
#define QUORATE_PROD_CONTAINERS_CONTAINERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/containers.h"
#include "io/disk.h"
#include "io/isolation.h"
#include "prod/containers/cgroups/cgroup_root.h"
#include "prod/containers/members.h"
#include "prod/containers/records.h"
#include "prod/event_loop.h"
#include "prod/platform/process/fork_server.h"
#include "prod/platform/process/process.h"

namespace quorate::prod {

struct ContainerOptions {
  std::string supervisor;  // The path of mesos-containerizer; empty for none.
  // Distinguishes this user of the directory and of cgroups from others on the
  // machine, and stays the same across its restarts. Letters and digits only.
  std::string owner;
  // If set, containers get cgroups in all hierarchies that can be written.
  std::optional<CgroupOptions> cgroups;
  // Whether a ForkServer forks the containers instead of this process.
  bool fork_server = false;
};

// The supervisor in `directory`, or else beside this program. Empty if there is
// none.
std::string FindSupervisor(const std::string& directory = "");

// A ContainerOptions::owner that is unique to an existing directory.
absl::StatusOr<std::string> OwnerOfDirectory(const std::string& path);

class ProcessContainers final : public io::Containers {
 public:
  // `directory` is absolute, and is created on first use. Only one process at a
  // time may use it with the same owner.
  ProcessContainers(EventLoop* loop, std::string directory,
                    ContainerOptions options = {});
  ~ProcessContainers() override;

  void Launch(const io::ContainerSpec& spec, OnLaunched done) override;
  void Wait(const std::string& id, OnExited done) override;
  absl::Status Signal(const std::string& id, int signal) override;
  void Destroy(const std::string& id) override;
  void List(OnListed done) override;
  absl::Status Terminate(const std::string& id) override;
  io::IsolationSupport Support() override;
  absl::Status Update(const std::string& id,
                      const io::ContainerLimits& limits) override;
  absl::StatusOr<io::ContainerUsage> Usage(const std::string& id) override;
  void MeasureDirectory(const std::string& path, OnMeasured done) override;
  void CountInodes(const std::string& path, OnMeasured done) override;
  void Sockets(const std::string& id, const OnSockets& done) override;
  io::StdioProvider* stdio() override { return stdio_; }
  std::string FreezerOf(const std::string& id) override;
  bool IsFrozen(const std::string& id) override;
  absl::Status Thaw(const std::string& id) override;

  bool has_cgroups() const { return root_ && !root_->paths().empty(); }
  // The cgroup that Launch would create for `spec`.
  CgroupPaths CgroupFor(const io::ContainerSpec& spec);

  // `stdio` outlives this object.
  void set_stdio(io::StdioProvider* stdio) { stdio_ = stdio; }

 private:
  enum class Step {
    kForked,   // The child waits for its record to be written.
    kStarted,  // The child executes the program.
    kRunning,
    kEnding,  // The leader has ended; the rest is being killed.
    kEnded,   // A status waits for its waiter.
  };
  struct Container;

  // Reads the records, once.
  absl::Status Load();
  absl::Status Adopt(const std::string& id, ContainerRecord record);
  Container* Find(const std::string& id);
  Container* FindRunning(const std::string& id);
  std::vector<Container*> ChildrenOf(const std::string& id) const;

  absl::Status Begin(const io::ContainerSpec& spec, OnLaunched* done);
  absl::Status CreateCgroup(const io::ContainerSpec& spec,
                            const Container* parent, Container* container);
  void OnReport(Container* container);
  void OnForked(Container* container);
  void OnStarted(Container* container);
  void OnLaunchFailed(Container* container, const absl::Status& status);

  void WatchProcess(Container* container);
  void OnLeaderEnded(Container* container);
  void CollectExit(Container* container);
  // Repeats until nothing of the container is left.
  void KillRest(Container* container);
  bool KillProcessTree(const Container& container);
  bool RemoveCgroup(const Container& container);
  void OnEnded(Container* container);
  void Forget(const std::string& id);

  // As SignalMembers.
  absl::Status SignalAll(const Container& container, int signal);
  absl::Status AddTreeUsage(const Container& container,
                            io::ContainerUsage* usage);

  void Measure(std::function<absl::StatusOr<uint64_t>()> count,
               OnMeasured done);

  // Runs `call` on the next turn of the loop, unless this goes away.
  void Defer(std::function<void()> call);

  EventLoop* const loop_;
  const ContainerOptions options_;
  const ContainerRecords records_;
  const std::string boot_id_;
  std::unique_ptr<CgroupRoot> root_;  // Null without ContainerOptions::cgroups.
  io::StdioProvider* stdio_ = nullptr;
  ForkServer fork_server_;
  bool loaded_ = false;
  std::map<std::string, std::unique_ptr<Container>> containers_;
  SharedScan scan_;
  std::unique_ptr<io::WorkQueue> du_queue_;      // Null until it is needed.
  std::unique_ptr<io::WorkQueue> socket_queue_;  // Null until it is needed.
  uint64_t next_deferred_ = 0;
  std::map<uint64_t, io::Timer> deferred_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_CONTAINERS_H_
