// The value of the master's --min_allocatable_resources.

#ifndef QUORATE_CORE_RESOURCES_MINIMUMS_H_
#define QUORATE_CORE_RESOURCES_MINIMUMS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate {

// Alternatives, each in thousandths by resource name.
using OfferMinimums = std::vector<std::map<std::string, int64_t>>;

// Reads "disk:1|cpus:1;mem:32". The errors are InvalidArgument.
absl::StatusOr<OfferMinimums> ParseMinimums(absl::string_view text);

}  // namespace quorate

#endif  // QUORATE_CORE_RESOURCES_MINIMUMS_H_
