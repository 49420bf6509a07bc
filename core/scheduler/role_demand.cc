#include "core/scheduler/role_demand.h"

#include <glog/logging.h>

#include <utility>

namespace quorate::scheduler {
namespace {

// An operator may change the master's ACLs at any time.
constexpr io::Duration kRefusedRoleRetry = std::chrono::seconds(30);
// For a master that cannot write to its registry now.
constexpr io::Duration kUpdateRetry = std::chrono::seconds(1);

}  // namespace

RoleDemand::RoleDemand(io::Clock& clock, CallQueue& calls, Options options)
    : clock_(clock),
      calls_(calls),
      options_(std::move(options)),
      grants_(options_.base_role),
      offers_(clock, calls,
              {.min_revive_interval = options_.min_revive_interval,
               .is_granted = [this](const std::string& role) {
                 return grants_.IsGranted(role);
               }}) {}

void RoleDemand::Declare(const std::string& role) {
  offers_.Set(role, /*wanted=*/false);
  grants_.Want(role);
}

void RoleDemand::Set(const std::string& role, bool wanted) {
  if (wanted) {
    wanted_.insert(role);
    grants_.Want(role);
    MarkChanged();
  } else {
    wanted_.erase(role);
  }
  offers_.Set(role, wanted);
}

void RoleDemand::OnSubscribed() {
  grants_.OnSubscribed();
  offers_.OnSubscribed();
  MarkChanged();
}

void RoleDemand::MarkChanged() {
  changed_ = true;
  options_.on_changed();
}

void RoleDemand::Flush() {
  if (!std::exchange(changed_, false) || !calls_.subscribed()) return;
  if (update_paused_) return;
  const std::optional<Roles::Set> roles = grants_.NextUpdate();
  if (!roles) return;
  CallQueue::Call call;
  call.set_type(CallQueue::Call::UPDATE_FRAMEWORK);
  auto& update = *call.mutable_update_framework();
  mesos::v1::FrameworkInfo& info = *update.mutable_framework_info();
  info = options_.describe();
  info.clear_roles();
  for (const std::string& name : *roles) {
    info.add_roles(name);
    if (offers_.OnUpdateFramework(name)) update.add_suppressed_roles(name);
  }
  calls_.Send(std::move(call),
              [this](const absl::Status& answer) { OnUpdateAnswered(answer); });
}

void RoleDemand::OnUpdateAnswered(const absl::Status& answer) {
  const std::map<std::string, std::string> before = refused();
  grants_.OnAnswer(answer);
  offers_.OnGrantsChanged();
  MarkChanged();
  if (absl::IsUnavailable(answer)) {
    update_paused_ = true;
    update_pause_ = clock_.RunAfter(kUpdateRetry, [this] {
      update_paused_ = false;
      MarkChanged();
    });
  }
  for (const auto& [role, reason] : refused()) {
    LOG_IF(WARNING, !before.contains(role))
        << "the master refuses the role '" << role
        << "', so nothing is launched in it: " << reason;
  }
  if (refused().empty()) return;
  refused_retry_ = clock_.RunAfter(kRefusedRoleRetry, [this] {
    for (const auto& [name, reason] : refused()) {
      if (wanted_.contains(name)) grants_.Want(name);
    }
    MarkChanged();
  });
}

}  // namespace quorate::scheduler
