// The agent's part in core/protocol/witness: it stores the latest changes of
// the cluster's logs in one file, which outlasts the agent's id. The agent does
// not depend on that file, so a failure to read or write it is only logged.

#ifndef QUORATE_CORE_AGENT_LIFECYCLE_SEEN_CHANGES_H_
#define QUORATE_CORE_AGENT_LIFECYCLE_SEEN_CHANGES_H_

#include <string>
#include <utility>

#include "core/agent/launch_steps/disk_queue.h"
#include "core/protocol/witness/changes.pb.h"

namespace quorate::agent {

class SeenChanges {
 public:
  // `environment` outlives this object. The file has a work queue of its own,
  // so that no launch waits for it.
  SeenChanges(io::Environment& environment, std::string path)
      : path_(std::move(path)), queue_(environment, "seen changes") {}

  // Takes the content of the file, as Read has returned it.
  void Restore(const std::string& content);
  static std::string Read(io::Disk& disk, const std::string& path);

  // Both have the bytes of a witness::Changes.
  void Add(const std::string& changes);
  std::string Report() const { return seen_.SerializeAsString(); }

 private:
  void Write();

  const std::string path_;
  witness::Changes seen_;
  bool is_writing_ = false;
  bool is_outdated_ = false;  // The file lacks some of `seen_`.
  DiskQueue queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LIFECYCLE_SEEN_CHANGES_H_
