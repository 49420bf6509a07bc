// Docker image names: [REGISTRY/]REPOSITORY[:TAG][@DIGEST].

#ifndef QUORATE_CORE_AGENT_IMAGES_REFERENCE_H_
#define QUORATE_CORE_AGENT_IMAGES_REFERENCE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::agent {

struct ImageReference {
  std::string registry;  // A host and an optional port.
  std::string repository;
  std::string tag;     // Empty if there is a digest, which takes precedence.
  std::string digest;  // "sha256:<hex>"

  std::string ToString() const;
};

// Applies Docker's defaults: the tag "latest", and "library/" before a
// one-component repository of Docker Hub.
absl::StatusOr<ImageReference> ParseImageReference(
    absl::string_view name, absl::string_view default_registry);

bool IsRegistry(absl::string_view host_and_port);
bool IsLoopbackRegistry(absl::string_view host_and_port);
// True for "sha256:" and 64 lower-case hexadecimal digits.
bool IsDigest(absl::string_view text);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_REFERENCE_H_
