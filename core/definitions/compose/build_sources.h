// The fingerprint of all that goes into a build. It is the same on every
// machine and in every directory, so it finds an image that someone else has
// built.
//
// As in Docker's cache, the values of secrets, the times of files, and what a
// RUN downloads are left out. A base image counts by its name, as `image` does,
// unless it exists only in the builder.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_BUILD_SOURCES_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_BUILD_SOURCES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/definitions/compose/project.h"

namespace quorate::cli::compose {

struct Build;

class BuildSources {
 public:
  struct Entry {
    enum class Type { kFile, kDirectory, kLink, kOther };

    std::string name;
    Type type = Type::kFile;
    uint32_t mode = 0;
    std::string target = {};  // Of a link.
  };

  virtual ~BuildSources() = default;
  // In any order.
  virtual absl::StatusOr<std::vector<Entry>> List(
      const std::string& directory) = 0;
  virtual absl::StatusOr<std::string> HashOf(const std::string& file) = 0;
  // The names, without tags, of the images that only this builder has.
  virtual std::set<std::string> UnpublishedImages(
      const std::string& /*builder*/) {
    return {};
  }

  struct LocalImage {
    std::string name;  // With its tag.
    std::string id;
    // If it is set, only a registry can tell whether the image was pulled.
    std::string digest = {};
  };
  // The images that may exist only in the builder that would run `build`.
  virtual std::vector<LocalImage> LocalImages(const std::string& /*builder*/,
                                              const Build& /*build*/) {
    return {};
  }
  // What this host's agent has in place of the cluster's settings, under the
  // keys of a master's GET /images/*.
  virtual std::map<std::string, std::string> PullSettingsOfHost() { return {}; }
};

// Returns 40 hexadecimal digits, or nothing if only the builder can tell what
// the sources are. `bases` has the fingerprints of Build::bases.
std::optional<std::string> FingerprintOf(const Build& build,
                                         const std::string& bases,
                                         const Files& files,
                                         BuildSources& sources);

// The local files and directories that the build may read, besides its
// Dockerfile.
std::set<std::string> InputsOf(const Build& build, const Files& files,
                               BuildSources& sources);

// The images that `pull: true` fetches, or nothing if only the builder can
// tell.
std::optional<std::set<std::string>> PulledImagesOf(const Build& build);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_BUILD_SOURCES_H_
