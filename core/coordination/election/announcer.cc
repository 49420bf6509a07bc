#include "core/coordination/election/announcer.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "core/base/mutation.h"
#include "core/coordination/election/announcement.pb.h"

namespace quorate::election {
namespace {

constexpr size_t kLinksPerSlice = 32;
constexpr io::Duration kSlicePause = std::chrono::milliseconds(4);
// Beyond this, the slices grow, so that a round ends well before the next.
constexpr size_t kMaxSlices = 500;

}  // namespace

// One detector's link.
class Announcer::DetectorLink final : public wire::Link::Listener {
 public:
  DetectorLink(Announcer& announcer, uint64_t id,
               std::unique_ptr<wire::Link> link)
      : announcer_(announcer), id_(id), link_(std::move(link)) {}

  void Start() {
    link_->Start(this);
    Send(announcer_.Payload());
  }
  bool is_due() const { return round_ != announcer_.round_; }
  void Send(absl::string_view payload) {
    round_ = announcer_.round_;
    if (!closed_ && !link_->Send(payload)) Close();
  }

  void OnMessage(absl::string_view) override {}
  void OnClosed(const absl::Status&) override { Close(); }

 private:
  // Defers the removal, because this may run inside a callback of the link.
  void Close() {
    if (std::exchange(closed_, true)) return;
    timer_ = announcer_.clock_.RunAfter(
        io::Duration::zero(), [this] { announcer_.links_.erase(id_); });
  }

  Announcer& announcer_;
  const uint64_t id_;
  const std::unique_ptr<wire::Link> link_;
  bool closed_ = false;
  uint64_t round_ = 0;
  io::Timer timer_;
};

Announcer::Announcer(io::Clock& clock) : clock_(clock) {
  announcement_ = LeaderAnnouncement().SerializeAsString();
  Repeat();
}

Announcer::~Announcer() = default;

void Announcer::Accept(std::unique_ptr<wire::Link> link) {
  if (links_.size() >= kMaxDetectors) return;  // Closes the link.
  const uint64_t id = next_id_++;
  auto& detector = links_[id];
  detector = std::make_unique<DetectorLink>(*this, id, std::move(link));
  detector->Start();
}

void Announcer::Announce(const LeaderAnnouncement& announcement) {
  std::string text = announcement.SerializeAsString();
  if (text == announcement_) return;
  announcement_ = std::move(text);
  BeginRound();
}

void Announcer::Repeat() {
  repeat_ = clock_.RunAfter(kAnnouncementInterval, [this] {
    BeginRound();
    Repeat();
  });
}

void Announcer::BeginRound() {
  ++round_;
  SendSlice();
}

void Announcer::SendSlice() {
  const std::string payload = Payload();
  size_t room = std::max(kLinksPerSlice, links_.size() / kMaxSlices);
  auto next = links_.lower_bound(cursor_);
  for (size_t left = links_.size(); left > 0; --left, ++next) {
    if (next == links_.end()) next = links_.begin();
    if (!next->second->is_due()) continue;
    if (room-- == 0) {
      cursor_ = next->first;
      if (Mutated(NamedBug("election.later_slices_not_sent"))) return;
      slice_ = clock_.RunAfter(kSlicePause, [this] { SendSlice(); });
      return;
    }
    next->second->Send(payload);
  }
  cursor_ = 0;
}

std::string Announcer::Payload() const {
  if (links_.size() <= kLinksPerSlice) return announcement_;
  LeaderAnnouncement count;
  count.set_detectors(links_.size());
  return announcement_ + count.SerializeAsString();  // The parser merges them.
}

}  // namespace quorate::election
