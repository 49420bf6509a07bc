// Resolves secrets of type REFERENCE: from what the master has sent with the
// task, and otherwise from files below --secrets_dir.
//
// The reference {name: "db/password"} is the content of the file db/password;
// {name: "db", key: "password"} is the same file. Resolving turns the secret
// into one of type VALUE. Resolve a copy: the result must not be checkpointed,
// logged, shown or sent to a master.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_SECRETS_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_SECRETS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/wire/agent.pb.h"
#include "io/disk.h"

namespace quorate::agent {

inline constexpr size_t kMaxSecretBytes = 1 << 20;

// The master's answers, by the name in the reference.
using StoredSecrets = std::map<std::string, wire::StoredSecret>;

// Pointers to the unresolved secrets inside messages.
class SecretReferences {
 public:
  // The messages must outlive this object.
  void Add(mesos::v1::CommandInfo& command);
  void Add(mesos::v1::ContainerInfo& container);

  bool empty() const { return references_.empty(); }

  // Blocks, so run it on a work queue. The error names the first secret that
  // cannot be resolved, and is fit for a task status.
  absl::Status Resolve(io::Disk& disk, const std::string& secrets_dir) const {
    return Resolve(disk, secrets_dir, {});
  }
  absl::Status Resolve(io::Disk& disk, const std::string& secrets_dir,
                       const StoredSecrets& stored) const;

  // The name of a secret with a value in `stored` that would be written below
  // --runtime_dir, or empty. Volumes are written there, and so are the
  // variables of a container that has an image.
  std::string FirstWrittenOut(const StoredSecrets& stored,
                              bool has_image) const;

 private:
  enum class Use { kVariable, kVolume, kImagePull };
  struct Reference {
    mesos::v1::Secret* secret;
    Use use;
  };

  void Add(mesos::v1::Secret& secret, Use use);

  std::vector<Reference> references_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_SECRETS_H_
