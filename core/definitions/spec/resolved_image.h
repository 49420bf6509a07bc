// What the name of an app's image stood for when the app was deployed. It is a
// part of the definition, so all instances and a rollback run the same bytes.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_RESOLVED_IMAGE_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_RESOLVED_IMAGE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

inline constexpr char kImageLabel[] = "QUORATE_IMAGE";

struct ResolvedImage {
  std::string name;
  std::string digest;  // If it is empty, each agent resolves the tag.
  std::vector<std::string> platforms;  // Such as "linux/amd64".
  std::vector<std::string> variables;  // Only the names.
  std::vector<std::string> ports;      // Such as "80/tcp".
  std::vector<std::string> volumes;
  bool operator==(const ResolvedImage&) const = default;
};

// The text of the label: "digest=sha256:... name=redis volume=/data".
std::string EncodeResolvedImage(const ResolvedImage& image);
// Skips unknown words. Returns no value if there is no name.
std::optional<ResolvedImage> DecodeResolvedImage(absl::string_view text);

// Returns no value without the label, or if the image was edited since.
std::optional<ResolvedImage> ResolvedImageOf(const RunSpec& spec);
// Those of its resolved image. Empty if they are unknown.
std::vector<std::string> PlatformsOf(const RunSpec& spec);
// The name of `image`, which belongs to `spec`, with its digest if it has one.
std::string ImageToLaunch(const RunSpec& spec, const ImageSpec& image);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_RESOLVED_IMAGE_H_
