#include "core/election/announcer.h"

#include <glog/logging.h>

#include <utility>

#include "core/election/announcement.pb.h"

namespace quorate::election {

// One detector's link.
class Announcer::DetectorLink final : public wire::Link::Listener {
 public:
  DetectorLink(Announcer& announcer, uint64_t id,
               std::unique_ptr<wire::Link> link)
      : announcer_(announcer), id_(id), link_(std::move(link)) {}

  void Start() {
    link_->Start(this);
    SendAnnouncement();
  }
  void SendAnnouncement() {
    if (!closed_ && !link_->Send(announcer_.announcement_)) Close();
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
  for (const auto& [id, detector] : links_) detector->SendAnnouncement();
}

void Announcer::Repeat() {
  repeat_ = clock_.RunAfter(kAnnouncementInterval, [this] {
    for (const auto& [id, detector] : links_) detector->SendAnnouncement();
    Repeat();
  });
}

}  // namespace quorate::election
