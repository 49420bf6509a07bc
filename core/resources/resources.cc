#include "core/resources/resources.h"

#include <glog/logging.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/json/writer.h"
#include "core/protocol/api/media.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resource_codec.h"
#include "core/resources/roles.h"
#include "io/status_macros.h"

namespace quorate {
namespace {

using mesos::v1::Resource;

// A longer list may have repetitions, which take no room.
constexpr int kUsualEntries = 8;

// Whether `role` is the other one or below it.
bool IsWithin(absl::string_view role, absl::string_view other) {
  return absl::ConsumePrefix(&role, other) &&
         (role.empty() || absl::StartsWith(role, "/"));
}

std::string ReservationsText(const Resource& identity) {
  return absl::StrJoin(
      identity.reservations(), ", ",
      [](std::string* out, const Resource::ReservationInfo& reservation) {
        const bool dynamic =
            reservation.type() == Resource::ReservationInfo::DYNAMIC;
        absl::StrAppend(out, dynamic ? "dynamic " : "", reservation.role());
      });
}

// As in Mesos, the order of labels, the creator of a volume and the place where
// a task mounts it do not tell identities apart.
std::string ComparisonKey(Resource identity) {
  if (identity.disk().has_persistence()) {
    identity.mutable_disk()->clear_volume();
    identity.mutable_disk()->mutable_persistence()->clear_principal();
  }
  for (auto& reservation : *identity.mutable_reservations()) {
    if (reservation.labels().labels_size() < 2) continue;
    auto& labels = *reservation.mutable_labels()->mutable_labels();
    std::sort(labels.pointer_begin(), labels.pointer_end(),
              [](const mesos::v1::Label* a, const mesos::v1::Label* b) {
                return std::tie(a->key(), a->value()) <
                       std::tie(b->key(), b->value());
              });
  }
  return api::SerializeBody(api::MediaType::kProtobuf, identity);
}

}  // namespace

struct Resources::Identity {
  Resource proto;     // In the refined form.
  std::string bytes;  // Equal for equal identities.
  std::string role;   // Of the innermost reservation; "*" if unreserved.
  bool whole;         // Neither merged nor split.
};

std::shared_ptr<const Resources::Identity> Resources::MakeIdentity(
    Resource identity) {
  auto made = std::make_shared<Identity>();
  made->bytes = ComparisonKey(identity);
  made->role = ReservationRole(identity);
  made->whole = IsWhole(identity);
  made->proto = std::move(identity);
  return made;
}

std::shared_ptr<const Resources::Identity> Resources::CommonIdentity(
    const Resource& resource) {
  const auto make = [](const char* name, mesos::v1::Value::Type type) {
    Resource identity;
    identity.set_name(name);
    identity.set_type(type);
    return MakeIdentity(std::move(identity));
  };
  // These are never destroyed, so they need no reference count.
  static const auto& kCommon =
      *new std::vector<std::shared_ptr<const Identity>>{
          make("cpus", mesos::v1::Value::SCALAR),
          make("mem", mesos::v1::Value::SCALAR),
          make("disk", mesos::v1::Value::SCALAR),
          make("ports", mesos::v1::Value::RANGES),
          make("gpus", mesos::v1::Value::SCALAR)};
  if (!HasPlainIdentity(resource)) return nullptr;
  for (const std::shared_ptr<const Identity>& identity : kCommon) {
    if (identity->proto.name() == resource.name() &&
        identity->proto.type() == resource.type()) {
      return {std::shared_ptr<void>(), identity.get()};
    }
  }
  return nullptr;
}

absl::StatusOr<Resources::Entry> Resources::ToEntry(const Resource& resource) {
  ASSIGN_OR_RETURN(Amount amount, AmountOf(resource));
  Entry entry;
  entry.identity = CommonIdentity(resource);
  if (entry.identity == nullptr) {
    ASSIGN_OR_RETURN(Resource identity, IdentityOf(resource));
    entry.identity = MakeIdentity(std::move(identity));
  }
  if (resource.allocation_info().has_role()) {
    entry.allocated_to = resource.allocation_info().role();
    RETURN_IF_ERROR(ValidateRole(entry.allocated_to));
  }
  entry.amount = std::move(amount);
  return entry;
}

absl::StatusOr<Resources> Resources::FromProto(const Protos& protos) {
  Resources resources;
  resources.entries_.reserve(std::min(protos.size(), kUsualEntries));
  for (const Resource& resource : protos) {
    absl::StatusOr<Entry> entry = ToEntry(resource);
    if (!entry.ok()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "resource '", resource.name(), "': ", entry.status().message()));
    }
    if (entry->amount.empty()) continue;
    auto at = resources.Find(*entry);
    at = resources.Add(at, *std::move(entry));
    if (at->amount.millis > ToMillis(kMaxScalar)) {
      return absl::InvalidArgumentError(
          absl::StrCat("resource '", resource.name(), "': too large in sum"));
    }
  }
  return resources;
}

void Resources::ToProto(Protos* protos, Form form) const {
  for (const Entry& entry : entries_) {
    Resource& resource = *protos->Add();
    resource = entry.identity->proto;
    if (form == Form::kClassic && !ToClassicForm(resource)) {
      protos->RemoveLast();
      continue;
    }
    if (!entry.allocated_to.empty()) {
      resource.mutable_allocation_info()->set_role(entry.allocated_to);
    }
    SetAmount(entry.amount, resource);
  }
}

absl::StatusOr<Resources> Resources::ParseText(absl::string_view text,
                                               absl::string_view default_role) {
  RETURN_IF_ERROR(ValidateRole(default_role));
  Protos protos;
  RETURN_IF_ERROR(ParseResourceList(text, &protos));
  for (Resource& resource : protos) {
    if (!resource.has_role() && resource.reservations().empty()) {
      resource.set_role(std::string(default_role));
    }
  }
  for (const Resource& resource : protos) {
    size_t longest = resource.role().size();
    for (const auto& reservation : resource.reservations()) {
      longest = std::max(longest, reservation.role().size());
    }
    if (longest > kMaxRoleBytes) {
      return absl::InvalidArgumentError(absl::StrCat(
          "resource '", resource.name(), "' is for a role of ", longest,
          " bytes; at most ", kMaxRoleBytes, " are allowed"));
    }
  }
  return FromProto(protos);
}

std::string Resources::ToText() const {
  return absl::StrJoin(entries_, ";", [](std::string* out, const Entry& entry) {
    const Identity& identity = *entry.identity;
    absl::StrAppend(out, identity.proto.name());
    if (identity.role != kDefaultRole) {
      absl::StrAppend(out, "(", ReservationsText(identity.proto), ")");
    }
    absl::StrAppend(out, ":", entry.amount.ToText());
  });
}

int Resources::Compare(const Entry& a, const Entry& b) {
  if (a.identity != b.identity) {
    const int by_name =
        a.identity->proto.name().compare(b.identity->proto.name());
    if (by_name != 0) return by_name;
    const int by_bytes = a.identity->bytes.compare(b.identity->bytes);
    if (by_bytes != 0) return by_bytes;
  }
  return a.allocated_to.compare(b.allocated_to);
}

Resources::Iterator Resources::Seek(Iterator at, const Entry& entry) {
  while (at != entries_.end() && Compare(*at, entry) < 0) ++at;
  return at;
}

Resources::Iterator Resources::Find(const Entry& entry) {
  // Most of what is added comes in order.
  if (entries_.empty() || Compare(entries_.back(), entry) < 0) {
    return entries_.end();
  }
  return std::lower_bound(
      entries_.begin(), entries_.end(), entry,
      [](const Entry& a, const Entry& b) { return Compare(a, b) < 0; });
}

template <typename AnyEntry>
Resources::Iterator Resources::Add(Iterator at, AnyEntry&& entry) {
  at = Seek(at, entry);
  const auto is_same = [&] {
    return at != entries_.end() && Compare(*at, entry) == 0;
  };
  if (!entry.identity->whole && is_same()) {
    at->amount.Add(entry.amount);
    return at;
  }
  while (is_same() && at->amount.millis < entry.amount.millis) ++at;
  return entries_.insert(at, std::forward<AnyEntry>(entry));
}

bool Resources::Contains(const Resources& other) const {
  auto held = entries_.begin();
  for (const Entry& wanted : other.entries_) {
    // Both are sorted.
    int order = -1;
    while (held != entries_.end() && (order = Compare(*held, wanted)) < 0) {
      ++held;
    }
    if (order != 0) return false;
    if (!wanted.identity->whole) {
      if (!held->amount.Contains(wanted.amount)) return false;
      ++held;
      continue;
    }
    // There must be at least as many equal entries.
    if (std::count(held, entries_.end(), wanted) <
        std::count(other.entries_.begin(), other.entries_.end(), wanted)) {
      return false;
    }
  }
  return true;
}

bool Resources::HasOnlyScalars() const {
  return std::all_of(entries_.begin(), entries_.end(), [](const Entry& entry) {
    return entry.amount.millis != 0;
  });
}

Resources& Resources::operator+=(const Resources& other) {
  if (this == &other) return *this += Resources(other);
  if (entries_.empty()) {
    entries_ = other.entries_;
    return *this;
  }
  auto at = entries_.begin();
  for (const Entry& entry : other.entries_) at = std::next(Add(at, entry));
  return *this;
}

Resources& Resources::operator-=(const Resources& other) {
  if (this == &other) {
    entries_.clear();
    return *this;
  }
  CHECK(Contains(other)) << ToText() << " does not contain " << other.ToText();
  auto at = entries_.begin();
  for (const Entry& entry : other.entries_) {
    if (entry.identity->whole) {
      at = entries_.erase(std::find(at, entries_.end(), entry));
      continue;
    }
    at = Seek(at, entry);
    at->amount.Subtract(entry.amount);
    at = at->amount.empty() ? entries_.erase(at) : std::next(at);
  }
  return *this;
}

void Resources::Allocate(absl::string_view role) {
  // Some entries may differ only in their marks.
  const bool are_mixed =
      std::any_of(entries_.begin(), entries_.end(), [this](const Entry& entry) {
        return entry.allocated_to != entries_.front().allocated_to;
      });
  for (Entry& entry : entries_) {
    entry.allocated_to.assign(role.data(), role.size());
  }
  if (!are_mixed) return;
  for (Entry& entry : std::exchange(entries_, {})) {
    const auto at = Find(entry);
    Add(at, std::move(entry));
  }
}

void Resources::Unallocate() { Allocate(""); }

Resources Resources::Select(
    const std::function<bool(const Resource& identity)>& keep) const {
  Resources selected;
  for (const Entry& entry : entries_) {
    if (keep(entry.identity->proto)) selected.entries_.push_back(entry);
  }
  return selected;
}

bool Resources::HasReservations() const {
  return std::any_of(entries_.begin(), entries_.end(), [](const Entry& entry) {
    return !entry.identity->proto.reservations().empty();
  });
}

Resources Resources::Unreserved() const {
  Resources unreserved;
  std::copy_if(
      entries_.begin(), entries_.end(), std::back_inserter(unreserved.entries_),
      [](const Entry& entry) { return entry.identity->role == kDefaultRole; });
  return unreserved;
}

Resources Resources::VisibleTo(absl::string_view role) const {
  Resources visible;
  for (const Entry& entry : entries_) {
    const std::string& reserved_to = entry.identity->role;
    if (reserved_to == kDefaultRole || IsWithin(role, reserved_to)) {
      visible.entries_.push_back(entry);
    }
  }
  return visible;
}

std::map<std::string, Resources> Resources::Reserved() const {
  std::map<std::string, Resources> by_role;
  for (const Entry& entry : entries_) {
    if (entry.identity->role != kDefaultRole) {
      by_role[entry.identity->role].entries_.push_back(entry);
    }
  }
  return by_role;
}

double Resources::Scalar(absl::string_view name) const {
  Amount sum;
  for (const Entry& entry : entries_) {
    if (entry.identity->proto.name() == name) sum.millis += entry.amount.millis;
  }
  return sum.scalar();
}

void Resources::VisitScalars(
    const std::function<void(const std::string& name, const std::string& role,
                             int64_t millis)>& visit) const {
  for (const Entry& entry : entries_) {
    if (entry.amount.millis == 0) continue;
    visit(entry.identity->proto.name(), entry.identity->role,
          entry.amount.millis);
  }
}

Resources Resources::AtMost(const std::map<std::string, int64_t>& most) const {
  std::map<std::string, int64_t> room = most;
  Resources cut;
  for (const Entry& entry : entries_) {
    const auto left = room.find(entry.identity->proto.name());
    if (left == room.end() || entry.amount.millis == 0 ||
        entry.identity->role != kDefaultRole) {
      cut.entries_.push_back(entry);
      continue;
    }
    const bool fits = entry.amount.millis <= left->second;
    if (left->second <= 0 || (!fits && entry.identity->whole)) continue;
    cut.entries_.push_back(entry);
    int64_t& millis = cut.entries_.back().amount.millis;
    millis = std::min(millis, left->second);
    left->second -= millis;
  }
  return cut;
}

void Resources::WriteSummary(json::JsonWriter& writer) const {
  std::map<std::string, Amount> sums;
  for (const Entry& entry : entries_) {
    sums[entry.identity->proto.name()].Add(entry.amount);
  }
  writer.StartObject();
  for (const char* name : {"disk", "mem", "gpus", "cpus"}) {
    writer.Key(name).Double(sums[name].scalar());
    sums.erase(name);
  }
  for (const auto& [name, sum] : sums) {
    writer.Key(name);
    if (sum.millis != 0) {
      writer.Double(sum.scalar());
    } else {
      writer.String(sum.ToText());
    }
  }
  writer.EndObject();
}

}  // namespace quorate
