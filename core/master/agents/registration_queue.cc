#include "core/master/agents/registration_queue.h"

#include <optional>
#include <string>
#include <utility>

namespace quorate::master {

class RegistrationQueue::QueuedLink final : public wire::Link,
                                            private wire::Link::Listener {
 public:
  QueuedLink(RegistrationQueue& queue, std::unique_ptr<wire::Link> link)
      : queue_(queue), link_(std::move(link)) {
    ++queue_.new_links_;
  }
  ~QueuedLink() override { Leave(); }

  void Start(wire::Link::Listener* listener) override {
    listener_ = listener;
    link_->Start(this);
  }
  bool Send(absl::string_view payload) override { return link_->Send(payload); }
  const wire::Handshake& peer() const override { return link_->peer(); }
  uint32_t version() const override { return link_->version(); }
  io::Endpoint peer_address() const override { return link_->peer_address(); }

  // Requires a waiting message, and returns its size.
  size_t Deliver() {
    const std::string payload = Leave();
    listener_->OnMessage(payload);
    return payload.size();
  }

 private:
  void OnMessage(absl::string_view payload) override {
    if (place_) {
      if (payload == held_) return;
      Deliver();
    } else if (is_new_ && MustWait(payload.size())) {
      held_ = std::string(payload);
      queue_.bytes_ += held_.size();
      if (queue_.waiting_.empty()) queue_.ScheduleTurn();
      place_ = queue_.waiting_.insert(queue_.waiting_.end(), this);
      return;
    }
    Leave();
    listener_->OnMessage(payload);
  }

  // The agent registers again over its next link.
  void OnClosed(const absl::Status& reason) override {
    Leave();
    listener_->OnClosed(reason);
  }

  bool MustWait(size_t bytes) const {
    return (queue_.new_links_ > kFewLinks || !queue_.waiting_.empty()) &&
           queue_.bytes_ + bytes <= kMaxBytes;
  }

  // Stops counting as new, and returns the waiting message, if any.
  std::string Leave() {
    if (std::exchange(is_new_, false)) --queue_.new_links_;
    if (place_) queue_.waiting_.erase(*std::exchange(place_, std::nullopt));
    queue_.bytes_ -= held_.size();
    std::string payload;
    payload.swap(held_);
    return payload;
  }

  RegistrationQueue& queue_;
  wire::Link::Listener* listener_ = nullptr;
  bool is_new_ = true;
  std::optional<std::list<QueuedLink*>::iterator> place_;
  std::string held_;
  const std::unique_ptr<wire::Link> link_;
};

std::unique_ptr<wire::Link> RegistrationQueue::Wrap(
    std::unique_ptr<wire::Link> link) {
  return std::make_unique<QueuedLink>(*this, std::move(link));
}

void RegistrationQueue::ScheduleTurn() {
  timer_ = clock_.RunAfter(io::Duration::zero(), [this] { RunTurn(); });
}

void RegistrationQueue::RunTurn() {
  size_t bytes = 0;
  for (size_t i = 0;
       i < kMessagesPerTurn && bytes < kBytesPerTurn && !waiting_.empty();
       ++i) {
    bytes += waiting_.front()->Deliver();
  }
  if (!waiting_.empty()) ScheduleTurn();
}

}  // namespace quorate::master
