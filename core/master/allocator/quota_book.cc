#include "core/master/allocator/quota_book.h"

#include <algorithm>
#include <utility>

#include "core/base/mutation.h"

namespace quorate::allocator {
namespace {

int64_t ValueOr(const Scalars& scalars, const std::string& name,
                int64_t otherwise) {
  const auto value = scalars.find(name);
  return value == scalars.end() ? otherwise : value->second;
}

bool HasMore(const Scalars& now, const Scalars& before) {
  return std::any_of(before.begin(), before.end(), [&now](const auto& entry) {
    const auto value = now.find(entry.first);
    return value == now.end() || value->second > entry.second;
  });
}

}  // namespace

absl::string_view TopLevel(absl::string_view role) {
  return role.substr(0, role.find('/'));
}

void QuotaBook::SetQuota(const std::string& role, const Quota& quota) {
  if (quota.empty()) {
    quotas_.erase(role);
  } else {
    quotas_[role] = quota;
  }
  quotas_are_new_ = true;
  UpdateLacking(role);
}

Scalars QuotaBook::LackingOf(absl::string_view role) const {
  Scalars lacking;
  const auto quota = quotas_.find(role);
  if (quota == quotas_.end()) return lacking;
  const ScalarVector consumed = Consumption(role);
  for (const auto& [name, guarantee] : quota->second.guarantees) {
    const int64_t lacks = guarantee - consumed.Get(name);
    if (lacks > 0) lacking[name] = lacks;
  }
  return lacking;
}

void QuotaBook::ForgetRooms() {
  for (ByRole& rooms : rooms_) rooms.clear();
}

void QuotaBook::UpdateLacking(absl::string_view role) {
  ForgetRooms();
  const auto before = lacking_.find(role);
  if (before != lacking_.end()) {
    for (const auto& [name, lacks] : before->second) {
      held_back_.Add(name, -lacks);
    }
    lacking_.erase(before);
  }
  Scalars lacking = LackingOf(role);
  if (lacking.empty()) return;
  for (const auto& [name, lacks] : lacking) held_back_.Add(name, lacks);
  lacking_[std::string(role)] = std::move(lacking);
}

void QuotaBook::Consume(absl::string_view role, const ScalarVector& amounts) {
  if (amounts.empty()) return;
  consumption_[role] += amounts;
  if (any()) UpdateLacking(role);
}

void QuotaBook::Release(absl::string_view role, const ScalarVector& amounts) {
  const auto consumed = consumption_.find(role);
  if (consumed == consumption_.end()) return;
  consumed->second -= amounts;
  if (consumed->second.empty()) consumption_.erase(consumed);
  if (any()) UpdateLacking(role);
}

ScalarVector QuotaBook::Consumption(absl::string_view role) const {
  const auto consumed = consumption_.find(role);
  return consumed == consumption_.end() ? ScalarVector() : consumed->second;
}

void QuotaBook::AddFree(const ScalarVector& amounts, bool has_gpus) {
  if (!has_gpus) free_[false] += amounts;
  free_[true] += amounts;
  ForgetRooms();
}

void QuotaBook::RemoveFree(const ScalarVector& amounts, bool has_gpus) {
  if (!has_gpus) free_[false] -= amounts;
  free_[true] -= amounts;
  ForgetRooms();
}

bool QuotaBook::Helps(absl::string_view role,
                      const ScalarVector& amounts) const {
  const auto lacking = lacking_.find(role);
  return lacking != lacking_.end() &&
         std::any_of(
             lacking->second.begin(), lacking->second.end(),
             [&](const auto& entry) { return amounts.Get(entry.first) > 0; });
}

const Scalars& QuotaBook::RoomOf(absl::string_view role, bool has_gpus) const {
  ByRole& rooms = rooms_[has_gpus];
  const absl::string_view key = quotas_.find(role) == quotas_.end() ? "" : role;
  const auto known = rooms.find(key);
  if (known != rooms.end()) return known->second;
  return rooms[std::string(key)] = ComputeRoom(key, free_[has_gpus]);
}

Scalars QuotaBook::RoomUnderLimits(absl::string_view role) const {
  Scalars room;
  const auto quota = quotas_.find(role);
  if (quota != quotas_.end() && !Mutated(Bug::kLimitExceeded)) {
    const ScalarVector consumed = Consumption(role);
    for (const auto& [name, limit] : quota->second.limits) {
      room[name] = std::max<int64_t>(0, limit - consumed.Get(name));
    }
  }
  return room;
}

Scalars QuotaBook::ComputeRoom(absl::string_view role,
                               const ScalarVector& free) const {
  Scalars room = RoomUnderLimits(role);
  if (Mutated(Bug::kHeadroomGranted)) return room;
  const auto lacking = lacking_.find(role);
  const bool has_own =
      lacking != lacking_.end() && !Mutated(Bug::kHeadroomWithheldFromOwner);
  for (const auto& [name, held_back] : held_back_.ToScalars()) {
    const int64_t own = has_own ? ValueOr(lacking->second, name, 0) : 0;
    const int64_t may = own + std::max<int64_t>(0, free.Get(name) - held_back);
    room[name] = std::min(may, ValueOr(room, name, may));
  }
  return room;
}

QuotaBook::ByRole QuotaBook::Rooms(bool has_gpus) const {
  ByRole rooms = {{"", RoomOf("", has_gpus)}};
  for (const auto& [role, quota] : quotas_) {
    rooms[role] = RoomOf(role, has_gpus);
  }
  return rooms;
}

bool QuotaBook::HasGrown() const {
  if (quotas_are_new_ || lacking_ != marked_lacking_) return true;
  return HasGrown(false) || HasGrown(true);
}

bool QuotaBook::HasGrown(bool has_gpus) const {
  const ByRole rooms = Rooms(has_gpus);
  const ByRole& marked = marked_rooms_[has_gpus];
  return std::any_of(rooms.begin(), rooms.end(), [&marked](const auto& room) {
    return HasMore(room.second, marked.at(room.first));
  });
}

void QuotaBook::Mark() {
  for (bool has_gpus : {false, true}) marked_rooms_[has_gpus] = Rooms(has_gpus);
  marked_lacking_ = lacking_;
  quotas_are_new_ = false;
}

}  // namespace quorate::allocator
