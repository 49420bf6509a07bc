#include "core/agent/volumes/copy_table.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "core/agent/volumes/copy_files.h"

namespace quorate::agent {
namespace {

using volumes::Copy;

constexpr io::Duration kPauseAfterReadError = std::chrono::seconds(10);
constexpr io::Duration kReservationLease = std::chrono::seconds(5);

bool IsCurrent(const Copy& copy) {
  return copy.state() == Copy::OPEN || copy.state() == Copy::HELD;
}

}  // namespace

bool IsOwner(const Copy& order, const Copy& copy) {
  return order.framework_id() == copy.framework_id() ||
         order.sender() == copy.sender();
}

CopyTable::CopyTable(io::Environment& environment, std::string work_dir)
    : clock_(environment.clock()),
      work_dir_(std::move(work_dir)),
      queue_(environment, "named-volumes"),
      removal_queue_(environment, "named-removal") {}

void CopyTable::Observe(std::function<void()> observer) {
  observers_.push_back(std::move(observer));
}

bool CopyTable::Load() {
  if (loaded_ || std::exchange(loading_, true))
    return loaded_ && users_recovered_;
  const auto unread = std::make_shared<std::vector<std::string>>();
  queue_.Run(
      [this, unread](io::Disk& disk) {
        return ReadCopies(disk, work_dir_, unread.get());
      },
      [this, unread](const absl::StatusOr<std::vector<Copy>>& copies) {
        loading_ = false;
        if (!copies.ok()) {
          LOG(ERROR) << "cannot read the named volumes: "
                     << copies.status().message();
          return;
        }
        for (const Copy& copy : *copies)
          entries_[copy.id()] = {.copy = copy, .exists = true};
        loaded_ = true;
        ReadAgainLater(*unread);
        Notify();
      });
  return false;
}

bool CopyTable::IsUnread(const std::string& id) const {
  return std::ranges::count(unread_, id) > 0;
}

// A read error may pass. A missing or damaged copy is not looked for again,
// because an operator may be halfway through putting it back.
void CopyTable::ReadAgainLater(const std::vector<std::string>& ids) {
  unread_ = ids;
  if (ids.empty()) return;
  const auto unread = std::make_shared<std::vector<std::string>>();
  const auto on_read = [this, ids, unread](
                           const absl::StatusOr<std::vector<Copy>>& copies) {
    if (!copies.ok()) return ReadAgainLater(ids);
    const auto is_other = [&](const std::string& id) {
      return std::ranges::count(ids, id) == 0;
    };
    for (const Copy& copy : *copies) {
      if (!is_other(copy.id()))
        entries_.try_emplace(copy.id(), Entry{.copy = copy, .exists = true});
    }
    std::erase_if(*unread, is_other);
    ReadAgainLater(*unread);
    Notify();
  };
  next_read_ = clock_.RunAfter(kPauseAfterReadError, [this, unread, on_read] {
    queue_.Run(
        [this, unread](io::Disk& disk) {
          return ReadCopies(disk, work_dir_, unread.get());
        },
        on_read);
  });
}

void CopyTable::Apply(const Copy& order) {
  if (!entries_.contains(order.id())) {
    if (!order.create() || !volumes::IsCopyId(order.id()) ||
        !volumes::ValidateName(order.name()).ok() ||
        entries_.size() >= kMaxCopies) {
      return;
    }
    entries_[order.id()].copy = order;
  }
  Entry& entry = entries_.at(order.id());
  Copy& copy = entry.copy;
  if (!IsOwner(order, copy) || order.name() != copy.name()) return;
  if (entry.writing) {
    entry.next = order;
    return;
  }
  if (copy.state() == Copy::DESTROYED) return RemoveIfUnused(entry);
  const bool renames_owner = order.revision() == copy.revision() &&
                             order.state() == copy.state() &&
                             (order.sender() != copy.sender() ||
                              order.framework_id() != copy.framework_id());
  if (entry.exists && order.revision() <= copy.revision() && !renames_owner)
    return;
  if (const absl::Status free = CheckName(order); !free.ok())
    return copy.set_error(std::string(free.message()));
  entry.writing = true;
  queue_.Run(
      [this, order](io::Disk& disk) {
        return WriteCopy(disk, work_dir_, order);
      },
      [this, order](const absl::Status& status) { OnWritten(order, status); });
}

absl::Status CopyTable::CheckName(const Copy& order) const {
  for (const auto& [id, other] : entries_) {
    if (IsCurrent(order) && IsCurrent(other.copy) &&
        (other.exists || other.writing) && other.copy.name() == order.name() &&
        !IsOwner(order, other.copy)) {
      return absl::AlreadyExistsError(
          "another framework has a volume of that name there");
    }
  }
  return absl::OkStatus();
}

void CopyTable::OnWritten(const Copy& order, const absl::Status& status) {
  Entry& entry = entries_.at(order.id());
  entry.writing = false;
  if (status.ok()) {
    LOG(INFO) << "copy " << order.id() << " of the volume " << order.name()
              << " is " << Copy::State_Name(order.state());
    entry.copy = order;
    entry.exists = true;
    RemoveIfUnused(entry);
  } else {
    LOG(ERROR) << "cannot change the volume " << order.name() << ": "
               << status.message();
    entry.copy.set_error(std::string(status.message()));
  }
  if (const auto next = std::exchange(entry.next, std::nullopt)) Apply(*next);
  Notify();
}

// The users of a name have its open copy, if there is one.
bool CopyTable::IsMounted(const Copy& copy) const {
  return std::ranges::any_of(
             mounts_,
             [&](const auto& each) { return each.second.copy == copy.id(); }) ||
         (CountUsers(copy.name()) > 0 &&
          Resolve({.name = copy.name(), .wait = true}).empty());
}

void CopyTable::RemoveIfUnused(Entry& entry) {
  if (entry.copy.state() != Copy::DESTROYED || IsMounted(entry.copy) ||
      std::exchange(entry.removing, true)) {
    return;
  }
  const std::string& id = entry.copy.id();
  removal_queue_.Run(
      [this, id](io::Disk& disk) { return RemoveCopy(disk, work_dir_, id); },
      [this, id, &entry](const absl::Status& status) {
        entry.removing = false;
        entry.copy.set_error(std::string(status.message()));
        if (status.ok() || absl::IsNotFound(status)) entries_.erase(id);
        Notify();
      });
}

void CopyTable::Reserve(const std::string& id,
                        const std::string& framework_id) {
  const auto found = entries_.find(id);
  if (found == entries_.end() ||
      found->second.copy.framework_id() != framework_id)
    return;
  const bool is_new = !IsReserved(found->second);
  found->second.reserved_until = clock_.Now() + kReservationLease;
  if (is_new) Notify();
}

bool CopyTable::IsReserved(const Entry& entry) const {
  return clock_.Now() < entry.reserved_until;
}

std::string CopyTable::Resolve(const volumes::Mount& mount) const {
  const Entry* newest = nullptr;
  for (const auto& [id, entry] : entries_) {
    const Copy& copy = entry.copy;
    if (copy.name() != mount.name || copy.state() == Copy::DESTROYED) continue;
    if (id == mount.copy && entry.exists) return id;
    if (mount.copy.empty() && entry.exists && IsCurrent(copy) &&
        (newest == nullptr || copy.revision() > newest->copy.revision())) {
      newest = &entry;
    }
  }
  return newest != nullptr && !newest->writing &&
                 newest->copy.state() == Copy::OPEN &&
                 (mount.wait || !IsReserved(*newest))
             ? newest->copy.id()
             : "";
}

bool CopyTable::IsLocked(const volumes::Mount& mount) const {
  return !mount.lock.empty() &&
         std::ranges::any_of(mounts_, [&](const auto& each) {
           return each.second.name == mount.name &&
                  each.second.lock == mount.lock;
         });
}

int CopyTable::CountUsers(const std::string& name) const {
  return static_cast<int>(std::ranges::count_if(mounts_, [&](const auto& each) {
    return each.second.name == name && each.second.copy.empty();
  }));
}

std::vector<std::string> CopyTable::UsersOf(const std::string& copy_id) const {
  std::vector<std::string> users;
  const auto entry = entries_.find(copy_id);
  if (entry == entries_.end()) return users;
  for (const auto& [container, mount] : mounts_) {
    if (mount.name == entry->second.copy.name()) users.push_back(container);
  }
  return users;
}

void CopyTable::AddUser(const std::string& container,
                        std::vector<volumes::Mount> mounts) {
  for (volumes::Mount& mount : mounts)
    mounts_.emplace(container, std::move(mount));
}

void CopyTable::RemoveUser(const std::string& container) {
  for (auto [mount, end] = mounts_.equal_range(container); mount != end;
       ++mount) {
    for (auto& [id, entry] : entries_) {
      if (entry.copy.name() == mount->second.name)
        entry.last_departure = clock_.WallNow();
    }
  }
  if (mounts_.erase(container) > 0) Notify();
}

void CopyTable::OnUsersRecovered() {
  users_recovered_ = true;
  Notify();
}

void CopyTable::Notify() {
  if (!loaded_ || !users_recovered_) return;
  for (const auto& observer : observers_) observer();
}

}  // namespace quorate::agent
