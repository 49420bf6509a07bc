// The value of a --resources flag. Operators get more latitude than the API in
// how they write it, and stricter checks of what it means.

#ifndef QUORATE_CORE_RESOURCES_RESOURCE_FLAG_H_
#define QUORATE_CORE_RESOURCES_RESOURCE_FLAG_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate {

// Returns the value in a form that Resources::ParseText accepts, followed by
// those of `defaults` ("cpus:4;mem:512") whose names it does not mention. An
// amount of zero counts as a mention. Overlapping ranges are merged.
//
// InvalidArgument as ParseText, and for one name with two types, the wrong type
// for cpus, mem, disk, gpus or ports, a fraction of a GPU, a port above 65535,
// and a name with quotes or separators in it.
absl::StatusOr<std::string> NormalizeResourceFlag(
    absl::string_view text, absl::string_view defaults = "");

// A warning for each custom resource whose name is probably a misspelling of a
// standard one: "cpu", "CPUS", "memory"; and for each field in JSON that a
// Resource does not have. Empty if the text does not parse.
std::vector<std::string> ResourceFlagWarnings(absl::string_view text);

}  // namespace quorate

#endif  // QUORATE_CORE_RESOURCES_RESOURCE_FLAG_H_
