#include "core/marathon/planning/open_offer.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace quorate::marathon {
namespace {

using mesos::v1::Resource;
using mesos::v1::Value;

constexpr uint64_t kMaxPort = 65535;

bool IsUsable(const Resource& resource) {
  return !resource.has_disk() && !resource.has_revocable() &&
         !resource.has_shared() && !resource.reservation().has_labels();
}

// The framework does not declare RESERVATION_REFINEMENT, so the master writes
// reservations in the older form.
std::string RoleOf(const Resource& resource) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  return resource.role();
#pragma GCC diagnostic pop
}

Amount AmountOf(const Resource& resource) {
  Amount amount{.millis = ToMillis(resource.scalar().value())};
  for (const Value::Range& range : resource.ranges().range()) {
    const Range ports{std::max<uint64_t>(range.begin(), 1),
                      std::min<uint64_t>(range.end(), kMaxPort)};
    if (ports.first <= ports.second) amount.ranges.push_back(ports);
  }
  absl::StatusOr<std::vector<Range>> joined =
      Coalesce(std::move(amount.ranges));
  LOG_IF(WARNING, !joined.ok()) << "ignoring the offered " << resource.name()
                                << ": " << joined.status().message();
  amount.ranges = std::move(joined).value_or(std::vector<Range>());
  return amount;
}

bool Holds(const Amount& amount, uint64_t port) {
  return std::ranges::any_of(amount.ranges, [&](const Range& range) {
    return range.first <= port && port <= range.second;
  });
}

// Appends a resource with the identity of `like`, and without an amount.
Resource& AddLike(const Resource& like, ResourceList* list) {
  Resource& added = *list->Add();
  added.set_name(like.name());
  added.set_type(like.type());
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  if (like.has_role()) added.set_role(like.role());
#pragma GCC diagnostic pop
  if (like.has_reservation()) *added.mutable_reservation() = like.reservation();
  if (like.has_allocation_info()) {
    *added.mutable_allocation_info() = like.allocation_info();
  }
  return added;
}

}  // namespace

std::string AttributeText(const mesos::v1::Attribute& attribute) {
  switch (attribute.type()) {
    case Value::SCALAR:
      return ScalarToText(attribute.scalar().value());
    case Value::RANGES: {
      const auto format = [](std::string* out, const Value::Range& range) {
        absl::StrAppend(out, range.begin(), "-", range.end());
      };
      return absl::StrCat(
          "[", absl::StrJoin(attribute.ranges().range(), ",", format), "]");
    }
    case Value::SET:
      return absl::StrCat("{", absl::StrJoin(attribute.set().item(), ","), "}");
    default:
      return attribute.text().value();
  }
}

absl::string_view ReservationLabel(const Resource& resource,
                                   absl::string_view key) {
  for (const auto& label : resource.reservation().labels().labels()) {
    if (label.key() == key) return label.value();
  }
  return "";
}

bool OpenOffer::Entry::Is(absl::string_view name,
                          const AcceptedRoles& roles) const {
  return resource->name() == name &&
         std::ranges::find(roles, role) != roles.end();
}

OpenOffer::OpenOffer(std::shared_ptr<const mesos::v1::Offer> offer,
                     uint64_t seed)
    : offer_(std::move(offer)), agent_(AgentOf(*offer_)), seed_(seed) {
  for (const Resource& resource : offer_->resources()) {
    const absl::string_view owner =
        ReservationLabel(resource, kInstanceIdLabel);
    if (!owner.empty()) {
      *reserved_[std::string(owner)].Add() = resource;
    } else if (IsUsable(resource)) {
      entries_.push_back({&resource, RoleOf(resource), AmountOf(resource)});
    } else if (resource.disk().has_source() && RoleOf(resource) == "*" &&
               !resource.has_revocable()) {
      disks_.push_back({&resource, AmountOf(resource).millis});
    }
  }
  std::ranges::stable_partition(
      entries_, [](const Entry& entry) { return entry.role != "*"; });
}

OpenOffer OpenOffer::ReservedFor(const std::string& instance_id) const {
  OpenOffer part;
  part.offer_ = offer_;
  part.agent_ = agent_;
  for (const Resource& resource : reserved_.at(instance_id)) {
    if (resource.has_disk()) continue;
    // The instance may use all of it, whichever roles it accepts.
    part.entries_.push_back({&resource, "*", AmountOf(resource)});
  }
  return part;
}

void OpenOffer::TakeDisk(size_t index, int64_t millis, ResourceList* taken) {
  Disk& disk = disks_.at(index);
  CHECK_GE(disk.millis_left, millis);
  disk.millis_left -= millis;
  Resource& part = *taken->Add() = *disk.resource;
  part.mutable_scalar()->set_value(Amount{.millis = millis}.scalar());
}

bool OpenOffer::HasRole(const AcceptedRoles& roles) const {
  return std::ranges::any_of(entries_, [&](const Entry& entry) {
    return std::ranges::find(roles, entry.role) != roles.end();
  });
}

int64_t OpenOffer::Millis(absl::string_view name,
                          const AcceptedRoles& roles) const {
  int64_t millis = 0;
  for (const Entry& entry : entries_) {
    if (entry.Is(name, roles)) millis += entry.left.millis;
  }
  return millis;
}

double OpenOffer::Left(absl::string_view name) const {
  double left = 0;
  for (const Entry& entry : entries_) {
    if (entry.resource->name() == name) left += entry.left.scalar();
  }
  return left;
}

bool OpenOffer::HasPort(int port, const AcceptedRoles& roles) const {
  return std::ranges::any_of(entries_, [&](const Entry& entry) {
    return entry.Is("ports", roles) && Holds(entry.left, port);
  });
}

int64_t OpenOffer::PortCount(const AcceptedRoles& roles) const {
  int64_t count = 0;
  for (const Entry& entry : entries_) {
    if (!entry.Is("ports", roles)) continue;
    for (const auto& [first, last] : entry.left.ranges) {
      count += static_cast<int64_t>(last - first + 1);
    }
  }
  return count;
}

void OpenOffer::TakeScalar(absl::string_view name, int64_t millis,
                           const AcceptedRoles& roles, ResourceList* taken) {
  for (Entry& entry : entries_) {
    const int64_t part = std::min(millis, entry.left.millis);
    if (part <= 0 || !entry.Is(name, roles)) continue;
    AddLike(*entry.resource, taken)
        .mutable_scalar()
        ->set_value(Amount{.millis = part}.scalar());
    entry.left.millis -= part;
    millis -= part;
  }
  CHECK_EQ(millis, 0) << name;
}

int OpenOffer::TakePort(int port, const AcceptedRoles& roles,
                        ResourceList* taken) {
  if (port == 0) last_port_ = port = ChoosePort(roles);
  const auto entry = std::ranges::find_if(entries_, [&](const Entry& each) {
    return each.Is("ports", roles) && Holds(each.left, port);
  });
  CHECK(entry != entries_.end()) << port;
  entry->left.Subtract({.ranges = {Range(port, port)}});
  Value::Range& range =
      *AddLike(*entry->resource, taken).mutable_ranges()->add_range();
  range.set_begin(port);
  range.set_end(port);
  return port;
}

// Consecutive ports keep the ranges of the master and of later offers short.
int OpenOffer::ChoosePort(const AcceptedRoles& roles) const {
  const int next = static_cast<int>(last_port_) + 1;
  if (last_port_ != 0 && HasPort(next, roles)) return next;
  // All ports are equally likely, so a lone port such as 80 is rarely taken.
  uint64_t index = seed_ % static_cast<uint64_t>(PortCount(roles));
  for (const Entry& entry : entries_) {
    if (!entry.Is("ports", roles)) continue;
    for (const auto& [first, last] : entry.left.ranges) {
      if (index <= last - first) return static_cast<int>(first + index);
      index -= last - first + 1;
    }
  }
  LOG(FATAL) << "the offer has fewer ports than it counts";
}

}  // namespace quorate::marathon
