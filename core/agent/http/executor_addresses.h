// Remembers where the v0 executors of checkpointing frameworks listen. A driver
// never reconnects by itself, so a restarted agent must speak first.
//
//   meta/v0_executors/<container id>    "1 <UPID> <peer ip>"
//
// The first word is the version of the format.

#ifndef QUORATE_CORE_AGENT_HTTP_EXECUTOR_ADDRESSES_H_
#define QUORATE_CORE_AGENT_HTTP_EXECUTOR_ADDRESSES_H_

#include <functional>
#include <map>
#include <string>

#include "core/agent/checkpoint/store.h"
#include "core/framework/v0/upid.h"
#include "io/disk.h"

namespace quorate::v0 {

class ExecutorAddresses {
 public:
  using ByContainer = std::map<std::string, Sender>;

  // Both outlive the object. An error of the disk ends the process, as it does
  // for other checkpoints.
  ExecutorAddresses(io::Disk& disk, agent::Store& store);

  // Files that cannot be parsed are logged and removed.
  void Load(std::function<void(const ByContainer&)> done);
  void Save(const std::string& container_id, const Sender& sender,
            std::function<void()> done);
  void Remove(const std::string& container_id);

 private:
  io::Disk& disk_;
  agent::Store& store_;
  const std::string directory_;
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_AGENT_HTTP_EXECUTOR_ADDRESSES_H_
