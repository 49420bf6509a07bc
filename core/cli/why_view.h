// What `mesos why` prints.

#ifndef QUORATE_CORE_CLI_WHY_VIEW_H_
#define QUORATE_CORE_CLI_WHY_VIEW_H_

#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/protocol/client/offers.h"

namespace quorate::cli {

std::vector<std::string> WhyLines(const client::OfferReport& report);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_WHY_VIEW_H_
