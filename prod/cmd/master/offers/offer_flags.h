// mesos-master's flags about fault domains and the smallest offer.

#ifndef QUORATE_PROD_CMD_MASTER_OFFERS_OFFER_FLAGS_H_
#define QUORATE_PROD_CMD_MASTER_OFFERS_OFFER_FLAGS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/flags/flags.h"

namespace quorate::master {
struct MasterOptions;
}

namespace quorate::options {

struct OfferFlags {
  std::optional<std::string> domain;
  bool require_agent_domain = false;
  std::string min_allocatable_resources = "cpus:0.01|mem:32";

  void AddTo(flags::FlagSet* flags);
  // InvalidArgument for flags that are malformed or contradict each other.
  absl::Status ApplyTo(master::MasterOptions* options) const;
};

}  // namespace quorate::options

#endif  // QUORATE_PROD_CMD_MASTER_OFFERS_OFFER_FLAGS_H_
