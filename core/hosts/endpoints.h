// A list of masters as text.

#ifndef QUORATE_CORE_HOSTS_ENDPOINTS_H_
#define QUORATE_CORE_HOSTS_ENDPOINTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/network.h"

namespace quorate::hosts {

// "10.0.0.1:5050,10.0.0.2:5050". The list is not empty.
absl::StatusOr<std::vector<io::Endpoint>> ParseEndpoints(
    absl::string_view text);
std::string EndpointsText(const std::vector<io::Endpoint>& endpoints);

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_ENDPOINTS_H_
