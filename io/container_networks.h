// Network namespaces and the CNI plugins that connect them.

#ifndef QUORATE_IO_CONTAINER_NETWORKS_H_
#define QUORATE_IO_CONTAINER_NETWORKS_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/job.h"

namespace quorate::io {

// One call of a plugin, as the CNI specification defines it.
struct CniCall {
  enum class Command { kAdd, kDelete };

  Command command = Command::kAdd;
  std::string plugin;  // A file name in the plugin directories.
  std::string container_id;
  std::string network_namespace;
  std::string interface;
  std::string configuration;  // JSON.
};

class ContainerNetworks {
 public:
  using OnResult = std::function<void(absl::StatusOr<std::string>)>;

  virtual ~ContainerNetworks() = default;

  // Passes the plugin's output, or its error message, to `done`.
  virtual std::unique_ptr<Job> Call(const CniCall& call, OnResult done) = 0;

  // The remaining calls block: run them on a WorkQueue.

  // Creates a namespace with a working loopback interface. It stays at `path`,
  // whose directory must exist, until it is removed or the machine restarts.
  virtual absl::Status CreateNamespace(const std::string& path) = 0;
  virtual bool HasNamespace(const std::string& path) = 0;
  // Removes the namespace at `path`. Returns OK if there is none.
  virtual absl::Status RemoveNamespace(const std::string& path) = 0;

  // Writes a file such as resolv.conf, which every user must be able to read
  // whatever the caller's umask.
  virtual absl::Status WritePublicFile(const std::string& path,
                                       const std::string& content) = 0;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_CONTAINER_NETWORKS_H_
