#include "core/marathon/engine/volumes/retention.h"

#include <glog/logging.h>

#include <algorithm>

namespace quorate::marathon {
namespace {

constexpr io::Duration kShortestExpiryCheck = std::chrono::seconds(1);
// An offer may be partial, and an operation may be lost.
constexpr io::Duration kTrimmedAfter = std::chrono::minutes(1);

}  // namespace

void Retention::Recover(const Reservation& reservation) {
  demand_.Add(reservation.role);
  CheckAfter(reservation, std::min(kGrace, context_.options.volume_retention));
}

void Retention::Begin(Reservation& reservation) {
  const io::Duration time = context_.options.volume_retention;
  reservation.expires_at = context_.clock.WallNow() + time;
  LOG(INFO) << "keeping the volumes of " << reservation.id << " on "
            << reservation.agent->hostname << " until "
            << FormatTimestamp(*reservation.expires_at);
  // Those that ran last have the newest data, and are the first to run again.
  reservation.spare |= reservation.goal == Reservation::Goal::kKeep;
  reservation.goal = Reservation::Goal::kKeep;
  reservation.resized = true;
  context_.journal.Save(reservation);
  demand_.Add(reservation.role);
  CheckAfter(reservation, time);
}

void Retention::End(Reservation& reservation) {
  if (!reservation.retained()) return;
  if (entries_.at(reservation.id).wants_offers)
    demand_.Remove(reservation.role);
  entries_.erase(reservation.id);
  reservation.expires_at.reset();
  context_.journal.Save(reservation);
}

void Retention::OnOffered(const Reservation& reservation,
                          const ResourceList& offered, Operations* operations) {
  ResourceList unused;
  for (const mesos::v1::Resource& resource : offered) {
    if (!resource.disk().has_persistence()) *unused.Add() = resource;
  }
  Entry& entry = entries_.at(reservation.id);
  const io::Instant now = context_.clock.Now();
  if (!unused.empty()) {
    BuildRelease(unused, operations);
    entry.trimmed_since.reset();
  } else if (!entry.trimmed_since) {
    entry.trimmed_since = now;
  } else if (now - *entry.trimmed_since >= kTrimmedAfter &&
             std::exchange(entry.wants_offers, false)) {
    demand_.Remove(reservation.role);
  }
}

void Retention::CheckAfter(const Reservation& reservation, io::Duration delay) {
  entries_[reservation.id].expiry =
      context_.clock.RunAfter(std::max(delay, kShortestExpiryCheck),
                              [this, &reservation] { Check(reservation); });
}

void Retention::Check(const Reservation& reservation) {
  if (reservation.has_later_writes) return;
  const io::WallTime now = context_.clock.WallNow();
  const io::Duration left = reservation.expires_at.value_or(now) - now;
  const Workload* workload = context_.state.FindWorkload(reservation.spec_id);
  // A running deployment, or its rollback, may still bring the app back.
  if (left > io::Duration::zero() ||
      (workload != nullptr && !workload->deployment_id.empty())) {
    return CheckAfter(reservation, left);
  }
  on_expired_(std::string(reservation.id));
}

}  // namespace quorate::marathon
