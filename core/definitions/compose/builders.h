// Decides which program builds an image, and how it is called.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_BUILDERS_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_BUILDERS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/compose/translate.h"

namespace quorate::cli::compose {

// Whether the two give the same image.
bool AreEqualBuilds(const Build& one, const Build& other);
bool NamesPlatform(const Build& build);

// What may be used on a machine. A version is empty if its program is not.
struct Builders {
  enum class Place { kUser, kFollower, kConfinedFollower };

  Place place = Place::kUser;
  std::string buildah;  // The output of `buildah --version`.
  std::string docker;   // Has the daemon's version, if there is buildx too.
};

// The features of the build that this buildah lacks, as a phrase, or "".
std::string LackedFeatures(const Build& build, const Builders& builders);
// Without Docker, buildah is tried anyway: the feature may be in an unused
// stage.
bool PrefersDocker(const Build& build, const Builders& builders);
// What to add to the `errors` of a buildah that has failed, or "".
std::string AdviceOnBuildah(const Build& build, const Builders& builders,
                            absl::string_view errors = "");

// The flags of `PROGRAM build`. `machine` is as from `uname -m`.
std::vector<std::string> FlagsOfBuild(const Build& build, bool is_buildah,
                                      absl::string_view machine);

// Sets the logins and the insecure registries from a master's GET /images/*.
void ApplyPullSettings(const json::Value& settings, Build& build);

// The variables of proxies in a systemd environment file.
Variables ProxiesIn(absl::string_view file);
// The HOST[:PORT] that has the place of Docker Hub in those settings, or "".
std::string DefaultRegistryOf(const json::Value& settings);
// The images that the Dockerfile takes from no named registry or other build.
std::vector<std::string> ShortNamesOf(const Build& build);
// `image` has a tag.
bool MayUseImage(const Build& build, const std::string& image);

// Adds to a host's registries.conf what makes FROM mean the same as `image`.
// The host's own search list, mirrors and aliases take precedence.
std::string RegistriesForBuild(const Build& build,
                               const std::string& host_file);

// Those of buildah's image `ids` that no step in `outputs` has made or used.
std::vector<std::string> UnusedLayers(absl::string_view ids,
                                      absl::string_view outputs);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_BUILDERS_H_
