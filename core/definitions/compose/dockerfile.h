// What a Dockerfile reads, and what it needs of its builder. Text that is not
// understood counts as reading more, and never as reading less.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_DOCKERFILE_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_DOCKERFILE_H_

#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"

namespace quorate::cli::compose {

struct Dockerfile {
  static constexpr int kNoBuildah = 1000;

  // Patterns in the context, such as "/src/*.go". "/" is all of it.
  std::set<std::string> copied;
  std::set<std::string> mounted;
  bool downloads = false;  // It may ADD a URL without a checksum.
  // buildah's cache overlooks changes in bind mounts and in here-documents.
  bool defeats_buildah_cache = false;
  // For each newer feature, the N of a buildah 1.N that has it.
  std::map<std::string, int> features;
  // The images that it names, as written, and the ARGs before the first FROM.
  std::set<std::string> images;
  std::map<std::string, std::string> arguments;
};

Dockerfile ParseDockerfile(absl::string_view text);

// Whether the builder's `output` shows a step that reads more than the
// Dockerfile `text` says, as an ONBUILD of a base image can.
bool HasHiddenSteps(absl::string_view text, absl::string_view output);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_DOCKERFILE_H_
