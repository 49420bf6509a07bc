#include "core/master/tasks/operation_validation.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/master/state/limits.h"
#include "core/resources/operations.h"
#include "core/resources/roles.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using mesos::v1::FrameworkInfo;
using mesos::v1::Resource;
using OfferOperation = mesos::v1::Offer::Operation;
using Protos = Resources::Protos;

// Of all reservations and volumes of an agent, which it sends in one message.
constexpr size_t kMaxTotalBytes = 4 << 20;

// These two require resources that ConversionOf has accepted.
void Copy(const Protos& from, Protos* to) {
  Resources resources = *Resources::FromProto(from);
  resources.Unallocate();
  resources.ToProto(to);
}

void Copy(const Resource& from, Resource* to) {
  Protos one, copied;
  *one.Add() = from;
  Copy(one, &copied);
  *to = copied[0];
}

absl::Status ValidateReservation(const Resource& resource,
                                 const Framework& framework,
                                 const std::string& role) {
  const std::string& wanted = resource.reservations().rbegin()->role();
  const bool refines =
      framework.Has(FrameworkInfo::Capability::RESERVATION_REFINEMENT);
  if (!refines && resource.reservations_size() > 1) {
    return absl::InvalidArgumentError(
        "Refining a reservation needs the framework capability "
        "RESERVATION_REFINEMENT");
  }
  if (wanted == role ||
      (refines && absl::StartsWith(wanted, absl::StrCat(role, "/")))) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "An offer for role '", role, "' cannot be reserved for role '", wanted,
      "'; subscribe with that role and use its offers"));
}

}  // namespace

absl::StatusOr<OfferOperation> Normalized(const OfferOperation& operation) {
  if (operation.ByteSizeLong() > kMaxOperationBytes) {
    return absl::InvalidArgumentError(absl::StrCat(
        "The operation is larger than ", kMaxOperationBytes >> 10, " KiB"));
  }
  RETURN_IF_ERROR(ConversionOf(operation).status());
  OfferOperation copy;
  copy.set_type(operation.type());
  if (operation.has_id()) copy.mutable_id()->set_value(operation.id().value());
  switch (operation.type()) {
    case OfferOperation::RESERVE:
      Copy(operation.reserve().source(),
           copy.mutable_reserve()->mutable_source());
      Copy(operation.reserve().resources(),
           copy.mutable_reserve()->mutable_resources());
      break;
    case OfferOperation::UNRESERVE:
      Copy(operation.unreserve().resources(),
           copy.mutable_unreserve()->mutable_resources());
      break;
    case OfferOperation::CREATE:
      Copy(operation.create().volumes(),
           copy.mutable_create()->mutable_volumes());
      break;
    case OfferOperation::DESTROY:
      Copy(operation.destroy().volumes(),
           copy.mutable_destroy()->mutable_volumes());
      break;
    case OfferOperation::GROW_VOLUME:
      Copy(operation.grow_volume().volume(),
           copy.mutable_grow_volume()->mutable_volume());
      Copy(operation.grow_volume().addition(),
           copy.mutable_grow_volume()->mutable_addition());
      break;
    case OfferOperation::SHRINK_VOLUME:
      Copy(operation.shrink_volume().volume(),
           copy.mutable_shrink_volume()->mutable_volume());
      copy.mutable_shrink_volume()->mutable_subtract()->set_value(
          operation.shrink_volume().subtract().value());
      break;
    default:
      break;  // ConversionOf has refused it.
  }
  return copy;
}

absl::Status ValidatePrincipal(const OfferOperation& operation,
                               const std::string& principal) {
  if (principal.empty()) return absl::OkStatus();
  for (const Resource& resource : operation.reserve().resources()) {
    if (resource.reservations().rbegin()->principal() == principal) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("The 'principal' of a new reservation must be '",
                     principal, "', that of the caller"));
  }
  for (const Resource& volume : operation.create().volumes()) {
    if (volume.disk().persistence().principal() == principal) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("'persistence.principal' of a new volume must "
                     "be '",
                     principal, "', that of the caller"));
  }
  return absl::OkStatus();
}

absl::Status ValidateForFramework(const OfferOperation& operation,
                                  const Framework& framework,
                                  const std::string& role) {
  if (operation.has_id() && (operation.id().value().empty() ||
                             operation.id().value().size() > kMaxIdBytes)) {
    return absl::InvalidArgumentError(
        absl::StrCat("An operation ID must have 1 to ", kMaxIdBytes, " bytes"));
  }
  if (operation.reserve().source_size() > 0) {
    return absl::InvalidArgumentError(
        "Only operators may set 'reserve.source'; use UNRESERVE and RESERVE");
  }
  for (const Resource& resource : operation.reserve().resources()) {
    RETURN_IF_ERROR(ValidateReservation(resource, framework, role));
  }
  return ValidatePrincipal(operation, framework.info.principal());
}

absl::Status ValidateForAgent(const OfferOperation& operation,
                              const Agent& agent,
                              const std::string& framework_id) {
  for (const Resource& resource : operation.reserve().resources()) {
    for (const auto& reservation : resource.reservations()) {
      if (reservation.role().size() <= kMaxRoleBytes) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("A role may have at most ", kMaxRoleBytes, " bytes"));
    }
  }
  size_t count = 1;
  size_t bytes = operation.ByteSizeLong();
  for (const auto& [uuid, open] : agent.operations) {
    if (open.framework_id().value() != framework_id) continue;
    ++count;
    bytes += open.info().ByteSizeLong();
  }
  if (count <= kMaxOpenOperations && bytes <= kMaxOpenOperationBytes) {
    return absl::OkStatus();
  }
  return absl::ResourceExhaustedError(absl::StrCat(
      "Too many operations on agent ", agent.id,
      " are pending or not acknowledged; acknowledge their statuses and try "
      "again"));
}

absl::Status ValidateTotal(const Resources& total) {
  Protos protos;
  total.ToProto(&protos);
  size_t bytes = 0;
  for (const Resource& resource : protos) bytes += resource.ByteSizeLong();
  if (protos.size() <= kMaxResourcesPerAgent && bytes <= kMaxTotalBytes) {
    return absl::OkStatus();
  }
  return absl::ResourceExhaustedError(absl::StrCat(
      "An agent may have at most ", kMaxResourcesPerAgent,
      " distinct reservations and volumes, of ", kMaxTotalBytes >> 20,
      " MiB in all; remove some that are not needed"));
}

}  // namespace quorate::master
