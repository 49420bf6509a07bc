#include "prod/cmd/master/offers/offer_flags.h"

#include <utility>

#include "core/master/state/options.h"
#include "core/resources/domain.h"
#include "core/resources/minimums.h"
#include "io/status_macros.h"

namespace quorate::options {

void OfferFlags::AddTo(flags::FlagSet* flags) {
  flags
      ->Add(
          &domain, "domain",
          "The master's region and zone, as "
          R"({"fault_domain":{"region":{"name":"eu"},"zone":{"name":"eu-1"}}}. )"
          "All masters must be in one region. Agents in other regions are "
          "offered only to REGION_AWARE frameworks.")
      .ValueName("JSON")
      .Check(
          [](const std::string& text) { return ParseDomain(text).status(); });
  flags->Add(&require_agent_domain, "require_agent_domain",
             "Whether agents without --domain are refused.");
  flags
      ->Add(
          &min_allocatable_resources, "min_allocatable_resources",
          "The smallest offer. It holds all of at least one of the "
          "alternatives that | separates: disk:1|cpus:1;mem:32. If empty, any "
          "amount is offered. A framework can set its own in offer_filters.")
      .ValueName("RESOURCES|...")
      .Check(
          [](const std::string& text) { return ParseMinimums(text).status(); });
}

absl::Status OfferFlags::ApplyTo(master::MasterOptions* options) const {
  ASSIGN_OR_RETURN(options->min_allocatable_resources,
                   ParseMinimums(min_allocatable_resources));
  options->require_agent_domain = require_agent_domain;
  if (!domain) {
    if (!require_agent_domain) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "--require_agent_domain needs --domain: a master without a domain "
        "refuses agents that have one");
  }
  ASSIGN_OR_RETURN(const mesos::v1::DomainInfo parsed, ParseDomain(*domain));
  options->region = parsed.fault_domain().region().name();
  options->zone = parsed.fault_domain().zone().name();
  return absl::OkStatus();
}

}  // namespace quorate::options
