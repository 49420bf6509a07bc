// The agent's part in the snapshot of a volume. A task of the framework copies
// the files and freezes their users. The agent says where and whom, and cleans
// up after that task however it ends:
//
// * No container stays frozen beyond the task's kPauseLimitLabel, or its end.
// * A copy is deleted when nobody asks about it, and when the agent starts.

#ifndef QUORATE_CORE_AGENT_INQUIRIES_SNAPSHOTS_H_
#define QUORATE_CORE_AGENT_INQUIRIES_SNAPSHOTS_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/operations/operations.h"
#include "core/agent/state/model.h"
#include "core/agent/volumes/copy_table.h"
#include "core/protocol/volumes/inquiry.pb.h"

namespace quorate::agent {

class Snapshots {
 public:
  // The references outlive the object.
  struct Context {
    io::Environment& environment;
    const Workload& workload;
    const Operations& operations;
    CopyTable& copies;
    std::string work_dir;
  };

  explicit Snapshots(Context context)
      : context_(std::move(context)),
        queue_(context_.environment, "snapshots") {}

  // Call this once the executors and the persistent volumes are known.
  void OnRecovered();
  // Completes `answer`, which has located the volumes of `question`.
  void Serve(const std::string& framework_id, const volumes::Question& question,
             volumes::Answer& answer);

 private:
  struct Lease {
    std::string name;  // Its directories are NAME.0, NAME.1 and so on.
    bool excuses = false;
    io::Timer abandoned;
  };

  void HoldJobs(const std::string& framework_id,
                const volumes::Question& question, volumes::Answer& answer);
  std::vector<mesos::v1::Resource> PersistentVolumes() const;
  std::vector<const Executor*> AllExecutors() const;
  std::vector<const Executor*> UsersOf(const volumes::Question& question) const;
  std::string ParentFor(const std::string& volume_directory) const;
  void Watch();
  void DeleteUnused();

  const Context context_;
  std::map<std::string, Lease> leases_;  // By framework and question.
  std::map<std::string, io::Instant> frozen_since_;  // By container.
  std::set<std::string> parents_;                    // They may hold copies.
  bool watching_ = false;
  io::Timer watch_;
  DiskQueue queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_INQUIRIES_SNAPSHOTS_H_
