#include "core/master/offers/role_validation.h"

#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/flags/text.h"
#include "core/master/state/limits.h"
#include "core/resources/resources.h"
#include "core/resources/roles.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using registry::Registry;
using StoredQuantities = google::protobuf::RepeatedPtrField<Registry::Quantity>;
using Scalars = google::protobuf::Map<std::string, mesos::v1::Value::Scalar>;

absl::Status CheckRole(const std::string& role) {
  if (role.size() > kMaxIdBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("The name of a role with a weight or a quota ",
                     "has at most ", kMaxIdBytes, " bytes"));
  }
  return ValidateRole(role);
}

// The range check also rejects NaN.
absl::Status CheckWeight(const std::string& role, double weight) {
  RETURN_IF_ERROR(CheckRole(role));
  if (weight >= kMinWeight && weight <= kMaxWeight) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("The weight of role '", role, "' is ", weight,
                   "; it must be between ", kMinWeight, " and ", kMaxWeight));
}

absl::Status CheckQuotaRole(const std::string& role) {
  RETURN_IF_ERROR(CheckRole(role));
  if (role == kDefaultRole) {
    return absl::InvalidArgumentError(
        "The default role '*' cannot have a quota");
  }
  if (!absl::StrContains(role, '/')) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "Role '", role, "' cannot have a quota of its own: set that of '",
      role.substr(0, role.find('/')), "', which counts for all below it"));
}

absl::Status Add(const std::string& role, const std::string& resource,
                 double value, StoredQuantities* quantities) {
  const std::string what = absl::StrCat("The quota of role '", role, "' ");
  if (resource.empty() || resource.size() > kMaxQuotaResourceBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat(what, "names a resource of ", resource.size(),
                     " bytes; there must be 1 to ", kMaxQuotaResourceBytes));
  }
  if (!(value >= 0 && value <= Resources::kMaxScalar)) {
    return absl::InvalidArgumentError(
        absl::StrCat(what, "has ", value, " of '", resource,
                     "'; it must be between 0 and ", Resources::kMaxScalar));
  }
  if (quantities->size() == kMaxQuotaResources) {
    return absl::InvalidArgumentError(absl::StrCat(
        what, "names more than ", kMaxQuotaResources, " resources"));
  }
  Registry::Quantity& quantity = *quantities->Add();
  quantity.set_resource(resource);
  quantity.set_thousandths(ToMillis(value));
  return absl::OkStatus();
}

// Adds the quantities in the order of their names, which is not that of the
// map.
absl::Status AddAll(const std::string& role, const Scalars& scalars,
                    StoredQuantities* quantities) {
  std::map<std::string, double> sorted;
  // tidy-allow(iteration-order): it is sorted by this
  for (const auto& [name, scalar] : scalars) sorted[name] = scalar.value();
  for (const auto& [name, value] : sorted) {
    RETURN_IF_ERROR(Add(role, name, value, quantities));
  }
  return absl::OkStatus();
}

// A guarantee of 0 has no effect. A limit of 0 does, and is kept.
void DropZeros(StoredQuantities* guarantees) {
  for (int i = guarantees->size() - 1; i >= 0; --i) {
    if (guarantees->Get(i).thousandths() == 0) guarantees->DeleteSubrange(i, 1);
  }
}

absl::Status CheckAgainstLimits(const Registry::Quota& quota) {
  for (const Registry::Quantity& limit : quota.limits()) {
    for (const Registry::Quantity& guarantee : quota.guarantees()) {
      if (guarantee.resource() != limit.resource() ||
          guarantee.thousandths() <= limit.thousandths()) {
        continue;
      }
      return absl::InvalidArgumentError(absl::StrCat(
          "Role '", quota.role(), "' would be guaranteed more '",
          limit.resource(), "' than its limit allows: raise the limit, or ",
          "lower the guarantee"));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Registry::Quota> ToRegistryQuota(
    const mesos::v1::quota::QuotaConfig& config) {
  Registry::Quota quota;
  quota.set_role(config.role());
  RETURN_IF_ERROR(CheckQuotaRole(config.role()));
  RETURN_IF_ERROR(
      AddAll(config.role(), config.guarantees(), quota.mutable_guarantees()));
  RETURN_IF_ERROR(
      AddAll(config.role(), config.limits(), quota.mutable_limits()));
  RETURN_IF_ERROR(CheckAgainstLimits(quota));
  DropZeros(quota.mutable_guarantees());
  return quota;
}

absl::Status Twice(const std::string& role) {
  return absl::InvalidArgumentError(
      absl::StrCat("Role '", role, "' is named twice"));
}

absl::Status TooMany(absl::string_view what, size_t count, size_t most) {
  return absl::InvalidArgumentError(absl::StrCat(
      "The call has ", count, " ", what, ": set at most ", most, " at a time"));
}

}  // namespace

absl::StatusOr<std::map<std::string, double>> ParseWeights(
    absl::string_view text) {
  std::map<std::string, double> weights;
  std::vector<std::string> parts = flags::SplitList(text);
  if (parts.empty()) parts.emplace_back();
  for (const std::string& part : parts) {
    std::vector<std::string> pair = absl::StrSplit(part, '=');
    pair[0] = std::string(flags::Trim(pair[0]));
    double weight = 0;
    if (pair.size() != 2 || !absl::SimpleAtod(pair[1], &weight)) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", part,
                       "' is not a role with its weight, as in "
                       "eng=2,ops=0.5"));
    }
    RETURN_IF_ERROR(CheckWeight(pair[0], weight));
    if (!weights.emplace(pair[0], weight).second) return Twice(pair[0]);
  }
  return weights;
}

absl::StatusOr<registry::UpdateWeights> ToUpdate(const WeightInfos& infos) {
  if (static_cast<size_t>(infos.size()) > kMaxWeights) {
    return TooMany("weights", infos.size(), kMaxWeights);
  }
  registry::UpdateWeights update;
  std::set<std::string> roles;
  for (const mesos::v1::WeightInfo& info : infos) {
    RETURN_IF_ERROR(CheckWeight(info.role(), info.weight()));
    if (!roles.insert(info.role()).second) return Twice(info.role());
    Registry::Weight& weight = *update.add_weights();
    weight.set_role(info.role());
    weight.set_weight(info.weight());
  }
  return update;
}

absl::StatusOr<registry::UpdateQuotas> ToUpdate(const QuotaConfigs& configs) {
  if (static_cast<size_t>(configs.size()) > kMaxQuotas) {
    return TooMany("quotas", configs.size(), kMaxQuotas);
  }
  registry::UpdateQuotas update;
  std::set<std::string> roles;
  for (const mesos::v1::quota::QuotaConfig& config : configs) {
    ASSIGN_OR_RETURN(Registry::Quota quota, ToRegistryQuota(config));
    if (!roles.insert(config.role()).second) return Twice(config.role());
    *update.add_quotas() = std::move(quota);
  }
  return update;
}

absl::StatusOr<registry::UpdateQuotas> ToUpdate(
    const mesos::v1::quota::QuotaRequest& request) {
  mesos::v1::quota::QuotaConfig config;
  config.set_role(request.role());
  for (const mesos::v1::Resource& resource : request.guarantee()) {
    if (resource.type() != mesos::v1::Value::SCALAR || !resource.has_scalar() ||
        resource.reservations_size() > 0 || resource.has_disk()) {
      return absl::InvalidArgumentError(
          absl::StrCat("The quota of role '", request.role(),
                       "' must consist of plain scalars, without ",
                       "reservations and disks"));
    }
    if (config.guarantees().count(resource.name()) > 0) {
      return absl::InvalidArgumentError(
          absl::StrCat("The quota of role '", request.role(), "' names '",
                       resource.name(), "' twice"));
    }
    (*config.mutable_guarantees())[resource.name()] = resource.scalar();
  }
  if (config.guarantees().empty()) {
    return absl::InvalidArgumentError(
        "Expecting 'guarantee' to name resources");
  }
  *config.mutable_limits() = config.guarantees();
  QuotaConfigs configs;
  *configs.Add() = std::move(config);
  return ToUpdate(configs);
}

}  // namespace quorate::master
