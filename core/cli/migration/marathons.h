// What the move of resident instances asks of the old and the new Marathon.

#ifndef QUORATE_CORE_CLI_MIGRATION_MARATHONS_H_
#define QUORATE_CORE_CLI_MIGRATION_MARATHONS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/http/message.h"
#include "core/base/json/value.h"
#include "core/cli/migration/residents.h"
#include "core/protocol/client/framework_client.h"

namespace quorate::migration {

// Sends a request to a Marathon and waits for the answer. Errors are those of
// client::FrameworkClient.
using Ask = std::function<absl::StatusOr<json::Value>(const http::Request&)>;

// What a step has done and what follows, as lines for the operator.
using Report = std::vector<std::string>;

// Unavailable if Marathon has never subscribed.
absl::StatusOr<std::string> FrameworkIdOf(const Ask& marathon);

// Adds the records of the residents of an agent that has registered with the
// new cluster, and whose resources are `total`. Goes on after a refusal, and
// returns the first one.
absl::Status AdoptInstances(const Ask& marathon, const Resources& total,
                            const AdoptionOptions& options, Report& report);

// FailedPrecondition unless the old Marathon still knows each volume of those
// `residents` that are its own. It would destroy the others when they return.
absl::Status CheckKnown(const Ask& old_marathon,
                        const std::vector<Resident>& residents);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_MARATHONS_H_
