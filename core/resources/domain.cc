#include "core/resources/domain.h"

#include "absl/strings/str_cat.h"
#include "core/protocol/api/json.h"

namespace quorate {

absl::StatusOr<mesos::v1::DomainInfo> ParseDomain(absl::string_view json) {
  mesos::v1::DomainInfo domain;
  const absl::Status parsed = api::JsonToMessage(json, &domain);
  const auto& fault_domain = domain.fault_domain();
  if (parsed.ok() && !fault_domain.region().name().empty() &&
      !fault_domain.zone().name().empty()) {
    return domain;
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "expected a region and a zone, as in ",
      R"({"fault_domain":{"region":{"name":"eu"},"zone":{"name":"eu-1"}}})",
      parsed.ok() ? "" : ": ", parsed.message()));
}

std::string DomainToText(const mesos::v1::DomainInfo& domain) {
  if (!domain.has_fault_domain()) return "";
  return absl::StrCat("region ", domain.fault_domain().region().name(),
                      ", zone ", domain.fault_domain().zone().name());
}

}  // namespace quorate
