#include "core/coordination/election/announcement_detector.h"

#include <glog/logging.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/coordination/election/announcement.pb.h"
#include "core/coordination/election/announcer.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::election {
namespace {

// The time to connect and receive a leader before the next master is tried.
constexpr io::Duration kAnswerTimeout = std::chrono::seconds(1);
// That time doubles with each master that does not answer the handshake. If all
// detectors kept giving up on busy masters, their retries would keep them busy.
constexpr int kMaxDoublings = 4;
// What one new link may cost the next master.
constexpr io::Duration kSpreadPerDetector = std::chrono::microseconds(250);
constexpr io::Duration kMaxSpread = std::chrono::seconds(5);
constexpr io::Duration kSilenceTimeout = 3 * kAnnouncementInterval;
// The pause between two links is random: short enough not to delay a failover,
// but spread so that one master's detectors do not all reach the next at once.
constexpr io::Duration kMinPause = std::chrono::milliseconds(5);
constexpr io::Duration kMaxPause = std::chrono::milliseconds(50);
// The pause after no master has announced a leader. Until the first leader is
// found, it grows to this from kMinPause, because the masters may be starting
// together with this process.
constexpr io::Duration kLongPause = std::chrono::seconds(1);
// The longest stay with the leader itself. It is spread out so that a new
// leader, which is busy, does not lose all its detectors at once.
constexpr io::Duration kMaxStay = std::chrono::seconds(30);
// The longest stay after the detector has found no other master.
constexpr io::Duration kMaxRepeatedStay = std::chrono::minutes(2);

}  // namespace

AnnouncementDetector::AnnouncementDetector(io::Environment& environment,
                                           const MasterLocation& location,
                                           std::string cluster_id,
                                           OnLeader on_leader,
                                           std::function<void()> on_failure)
    : environment_(environment),
      location_(location),
      cluster_id_(std::move(cluster_id)),
      on_leader_(std::move(on_leader)),
      on_failure_(std::move(on_failure)),
      random_(environment.random().Split("detector")),
      asked_(random_->Below(location.masters.size())),
      pause_(kMinPause, kLongPause) {
  Ask();
}

void AnnouncementDetector::SetMasters(std::vector<io::Endpoint> masters) {
  next_masters_ = std::move(masters);
}

void AnnouncementDetector::Ask() {
  if (!next_masters_.empty()) {
    location_.masters = std::exchange(next_masters_, {});
    asked_ %= location_.masters.size();
    left_.reset();
  }
  asking_ = true;
  const io::Duration wait_limit = kAnswerTimeout * (1 << slow_masters_);
  // Only many detectors can fill a master's listen queue. Otherwise a master
  // that accepts no connection is dead.
  const io::Duration connect_timeout =
      spread_ > kMaxPause ? wait_limit : kAnswerTimeout;
  dialer_ = wire::NewDialer(
      environment_.clock(), environment_.network(), location_.masters[asked_],
      [this] {
        wire::Handshake mine;
        mine.purpose = wire::Purpose::kDetector;
        mine.versions = location_.protocol;
        // Once a leader is reported, only masters of its cluster are accepted.
        const bool has_leader = reported_.has_value() && !reported_->empty();
        mine.cluster_id =
            cluster_id_.empty() && has_leader ? peer_cluster_ : cluster_id_;
        return mine;
      },
      {.connect_timeout = connect_timeout, .handshake_timeout = wait_limit},
      random_->Next(), this);
  WaitFor(wait_limit, "announces no leader");
}

void AnnouncementDetector::WaitFor(io::Duration wait_limit, const char* what) {
  wait_limit_ = environment_.clock().RunAfter(wait_limit, [this, what] {
    if (!dialer_->up() && slow_masters_ < kMaxDoublings) ++slow_masters_;
    AskNext(absl::StrCat("the master at ", location_.masters[asked_].ToString(),
                         " ", what));
  });
}

void AnnouncementDetector::AskNext(const std::string& why) {
  VLOG(1) << why << "; asking the next master";
  if (on_failure_ != nullptr) on_failure_();
  asked_ = (asked_ + 1) % location_.masters.size();
  asking_ = has_announcement_ = knows_leader_ = leaving_ = false;
  leave_.Cancel();
  const bool all = ++fruitless_ >= static_cast<int>(location_.masters.size());
  const io::Duration pause =
      all ? pause_.NextWithJitter(*random_)
          : random_->Between(kMinPause, std::max(kMaxPause, spread_));
  // Ask destroys the old dialer later, because this may run inside its
  // callback.
  wait_limit_ = environment_.clock().RunAfter(pause, [this] { Ask(); });
  if (!all) return;
  // Masters whose disks were reverted must learn that from their agents.
  newest_ = {};
  if (reported_ == "") return;
  LOG(WARNING) << "no master announces a leader; still trying";
  reported_ = "";
  on_leader_(std::nullopt);
}

void AnnouncementDetector::OnUp(const wire::Handshake& peer) {
  if (asking_ && std::exchange(slow_masters_, 0) > 0)
    WaitFor(kAnswerTimeout, "announces no leader");
  if (peer.cluster_id.empty() || peer.cluster_id == peer_cluster_) return;
  LOG_IF(WARNING, !peer_cluster_.empty())
      << "the master at " << location_.masters[asked_].ToString()
      << " belongs to a different cluster than the masters asked before";
  peer_cluster_ = peer.cluster_id;
  newest_ = {};
}

void AnnouncementDetector::OnDown(const absl::Status& reason) {
  if (!asking_) return;
  AskNext(absl::StrCat("the link to the master at ",
                       location_.masters[asked_].ToString(),
                       " broke: ", reason.message()));
}

// Without this, the dialer would keep retrying until the answer timeout.
void AnnouncementDetector::OnUnreachable(const absl::Status& reason) {
  if (asking_) AskNext(std::string(reason.message()));
}

void AnnouncementDetector::OnMessage(absl::string_view payload) {
  if (!asking_) return;
  LeaderAnnouncement announcement;
  if (announcement.ParseFromArray(payload.data(),
                                  static_cast<int>(payload.size()))) {
    return OnAnnouncement(announcement);
  }
  LOG(ERROR) << "the master at " << location_.masters[asked_].ToString()
             << " sent a malformed leader announcement; ignoring it";
}

void AnnouncementDetector::LeaveLeader(const LeaderAnnouncement& announcement) {
  const auto& address = announcement.leader().address();
  const io::Endpoint& asked = location_.masters[asked_];
  const bool leads = address.ip() == asked.ip && address.port() == asked.port;
  if (left_ != asked_) left_.reset();
  const bool is_alone =
      location_.masters.size() == 1 && next_masters_.size() <= 1;
  if (!leads || is_alone) {
    leaving_ = false;
    return leave_.Cancel();
  }
  if (std::exchange(leaving_, true)) return;
  const io::Duration stay = left_ ? kMaxRepeatedStay : kMaxStay;
  leave_ =
      environment_.clock().RunAfter(random_->Between(stay / 2, stay), [this] {
        left_ = asked_;
        fruitless_ = -1;
        AskNext(absl::StrCat("the master at ",
                             location_.masters[asked_].ToString(), " leads"));
      });
}

void AnnouncementDetector::OnAnnouncement(
    const LeaderAnnouncement& announcement) {
  const bool is_first = !std::exchange(has_announcement_, true);
  spread_ = std::min(kMaxSpread, kSpreadPerDetector * announcement.detectors());
  const std::pair<uint32_t, uint64_t> term = {announcement.generation(),
                                              announcement.epoch()};
  // A master that is cut off from the others may still announce a deposed
  // leader.
  const bool outdated = announcement.has_epoch() && term < newest_;
  if (!announcement.has_leader() || outdated) {
    // This master may learn of the next leader soon.
    if (std::exchange(knows_leader_, false)) {
      WaitFor(kAnswerTimeout + spread_, "no longer announces a leader");
    } else if (is_first && announcement.has_detectors()) {
      WaitFor(kAnswerTimeout + spread_, "announces no leader");
    }
    return;
  }
  knows_leader_ = true;
  if (announcement.has_epoch()) newest_ = term;
  fruitless_ = 0;
  pause_ = Backoff(kLongPause, kLongPause);
  WaitFor(kSilenceTimeout, "is silent");
  LeaveLeader(announcement);
  std::string leader = announcement.leader().SerializeAsString();
  if (reported_ == leader) return;
  reported_ = std::move(leader);
  on_leader_(announcement.leader());
}

}  // namespace quorate::election
