// Fault domains: the --domain flag of masters and agents.

#ifndef QUORATE_CORE_RESOURCES_DOMAIN_H_
#define QUORATE_CORE_RESOURCES_DOMAIN_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate {

// {"fault_domain":{"region":{"name":"eu"},"zone":{"name":"eu-1"}}}.
// InvalidArgument unless both names are present and not empty.
absl::StatusOr<mesos::v1::DomainInfo> ParseDomain(absl::string_view json);

// "region eu, zone eu-1", for messages. Empty if there is no fault domain.
std::string DomainToText(const mesos::v1::DomainInfo& domain);

}  // namespace quorate

#endif  // QUORATE_CORE_RESOURCES_DOMAIN_H_
