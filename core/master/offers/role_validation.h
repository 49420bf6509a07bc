// Validates the weights and quotas that operators request, and converts them to
// registry operations. All functions are pure.
//
// All errors are InvalidArgument, with a message for the client.

#ifndef QUORATE_CORE_MASTER_OFFERS_ROLE_VALIDATION_H_
#define QUORATE_CORE_MASTER_OFFERS_ROLE_VALIDATION_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/coordination/registry/registry.pb.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/api/quota.pb.h"

namespace quorate::master {

using WeightInfos = google::protobuf::RepeatedPtrField<mesos::v1::WeightInfo>;
using QuotaConfigs =
    google::protobuf::RepeatedPtrField<mesos::v1::quota::QuotaConfig>;

// Parses the value of --weights, such as "eng=2,ops=0.5".
absl::StatusOr<std::map<std::string, double>> ParseWeights(
    absl::string_view text);

absl::StatusOr<registry::UpdateWeights> ToUpdate(const WeightInfos& infos);
absl::StatusOr<registry::UpdateQuotas> ToUpdate(const QuotaConfigs& configs);
// Converts the older form of request, in which the guarantee is also the limit.
absl::StatusOr<registry::UpdateQuotas> ToUpdate(
    const mesos::v1::quota::QuotaRequest& request);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_ROLE_VALIDATION_H_
