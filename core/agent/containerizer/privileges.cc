#include "core/agent/containerizer/privileges.h"

#include <sys/resource.h>

#include <iterator>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace quorate::agent {
namespace {

using mesos::v1::CapabilityInfo;
using RLimit = mesos::v1::RLimitInfo::RLimit;

// In the order of RLimit::Type, from 1.
constexpr int kResources[] = {
    RLIMIT_AS,     RLIMIT_CORE,   RLIMIT_CPU,        RLIMIT_DATA,
    RLIMIT_FSIZE,  RLIMIT_LOCKS,  RLIMIT_MEMLOCK,    RLIMIT_MSGQUEUE,
    RLIMIT_NICE,   RLIMIT_NOFILE, RLIMIT_NPROC,      RLIMIT_RSS,
    RLIMIT_RTPRIO, RLIMIT_RTTIME, RLIMIT_SIGPENDING, RLIMIT_STACK};
static_assert(std::size(kResources) == RLimit::Type_MAX);

// The API's number of a capability is Linux's plus this.
constexpr int kCapabilityBase = CapabilityInfo::CHOWN;

std::string CapabilityNames(uint64_t mask) {
  std::vector<std::string> names;
  for (int value = kCapabilityBase; value <= CapabilityInfo::Capability_MAX;
       ++value) {
    if ((mask >> (value - kCapabilityBase) & 1) == 0) continue;
    names.push_back(CapabilityInfo::Capability_Name(
        static_cast<CapabilityInfo::Capability>(value)));
  }
  return absl::StrJoin(names, ", ");
}

}  // namespace

absl::StatusOr<std::vector<io::Rlimit>> RlimitsOf(
    const mesos::v1::RLimitInfo& info) {
  std::vector<io::Rlimit> rlimits;
  std::set<int> seen;
  for (const RLimit& limit : info.rlimits()) {
    const auto invalid = [&limit](absl::string_view problem) {
      return absl::InvalidArgumentError(absl::StrCat(
          "rlimit ", RLimit::Type_Name(limit.type()), " ", problem));
    };
    if (limit.type() == RLimit::UNKNOWN) return invalid("is not a known type");
    if (!seen.insert(limit.type()).second) return invalid("is given twice");
    if (limit.has_soft() != limit.has_hard()) {
      return invalid("needs both soft and hard, or neither for no limit");
    }
    if (limit.soft() > limit.hard()) {
      return invalid("has a soft value above its hard value");
    }
    io::Rlimit& rlimit = rlimits.emplace_back();
    rlimit.resource = kResources[limit.type() - 1];
    if (!limit.has_soft()) continue;
    rlimit.soft = limit.soft();
    rlimit.hard = limit.hard();
  }
  return rlimits;
}

absl::StatusOr<uint64_t> CapabilityMask(const CapabilityInfo& info) {
  uint64_t mask = 0;
  for (const int capability : info.capabilities()) {
    if (capability < kCapabilityBase) {
      return absl::InvalidArgumentError("UNKNOWN is not a capability");
    }
    mask |= uint64_t{1} << (capability - kCapabilityBase);
  }
  return mask;
}

bool NamesCapabilities(const mesos::v1::LinuxInfo& info) {
  return info.has_capability_info() || info.has_effective_capabilities() ||
         info.has_bounding_capabilities();
}

absl::StatusOr<std::optional<io::Capabilities>> CapabilitiesOf(
    const mesos::v1::LinuxInfo& info, const IsolationOptions& options) {
  if (info.has_capability_info() && info.has_effective_capabilities()) {
    return absl::InvalidArgumentError(
        "set either capability_info or effective_capabilities, not both");
  }
  const auto own_effective = CapabilityMask(
      info.has_capability_info() ? info.capability_info()
                                 : info.effective_capabilities());
  const auto own_bounding = CapabilityMask(info.bounding_capabilities());
  if (!own_effective.ok()) return own_effective.status();
  if (!own_bounding.ok()) return own_bounding.status();

  const std::optional<uint64_t> allowed = options.bounding_capabilities
                                              ? options.bounding_capabilities
                                              : options.effective_capabilities;
  const uint64_t requested = *own_effective | *own_bounding;
  if (allowed.has_value() && (requested & ~*allowed) != 0) {
    return absl::PermissionDeniedError(
        absl::StrCat("this agent's --bounding_capabilities do not allow ",
                     CapabilityNames(requested & ~*allowed)));
  }
  if (!NamesCapabilities(info) && !allowed.has_value()) return std::nullopt;

  io::Capabilities result;
  result.bounding = info.has_bounding_capabilities()
                        ? *own_bounding
                        : allowed.value_or(*own_effective);
  result.effective =
      info.has_capability_info() || info.has_effective_capabilities()
          ? *own_effective
          : options.effective_capabilities.value_or(0) & result.bounding;
  if ((result.effective & ~result.bounding) != 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("the task's bounding_capabilities do not include ",
                     CapabilityNames(result.effective & ~result.bounding)));
  }
  return result;
}

}  // namespace quorate::agent
