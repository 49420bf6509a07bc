#include "sim/world/stdio.h"

#include <optional>
#include <utility>

namespace quorate::sim {

class StdioChannel::OwnerEnd final : public io::Stdio {
 public:
  OwnerEnd(std::shared_ptr<StdioChannel> channel, int descriptor)
      : channel_(std::move(channel)), descriptor_(descriptor) {}
  ~OwnerEnd() override {
    channel_->listener_ = nullptr;
    CloseInput();
  }

  std::array<int, 3> container_ends() const override {
    return {descriptor_, descriptor_, descriptor_};
  }
  // No simulated program reads the output of another.
  std::array<int, 2> output_ends() const override { return {-1, -1}; }

  void Start(Listener* listener) override {
    channel_->listener_ = listener;
    channel_->NotifyOwner();
  }
  void PauseOutput(bool paused) override {
    if (std::exchange(channel_->paused_, paused)) channel_->NotifyOwner();
  }
  bool Write(absl::string_view bytes) override {
    if (channel_->input_ended_) return true;
    channel_->input_.append(bytes.data(), bytes.size());
    channel_->NotifyScript();
    if (channel_->input_.size() > kHighWaterBytes) channel_->drain_due_ = true;
    return !channel_->drain_due_;
  }
  void CloseInput() override {
    channel_->input_ended_ = true;
    channel_->NotifyScript();
  }
  void Resize(io::WindowSize) override {}

 private:
  const std::shared_ptr<StdioChannel> channel_;
  const int descriptor_;
};

void StdioChannel::Open(std::function<void()> on_input) {
  on_input_ = std::move(on_input);
}

void StdioChannel::Close() {
  on_input_ = nullptr;
  input_ended_ = true;
  input_.clear();
  NotifyOwner();
}

void StdioChannel::Write(absl::string_view bytes) {
  output_.append(bytes.data(), bytes.size());
  NotifyOwner();
}

std::string StdioChannel::TakeInput() {
  if (drain_due_) NotifyOwner();
  return std::exchange(input_, {});
}

void StdioChannel::NotifyScript() {
  if (on_input_ != nullptr) on_input_();
}

void StdioChannel::NotifyOwner() {
  if (listener_ == nullptr || !owner_.alive()) return;
  owner_.Later(io::Duration::zero(), "stdio",
               [self = shared_from_this()] { self->Deliver(); });
}

// Each callback may destroy the owner's end, which clears `listener_`.
void StdioChannel::Deliver() {
  if (listener_ != nullptr && input_.empty() &&
      std::exchange(drain_due_, false)) {
    listener_->OnInputDrained();
  }
  if (listener_ != nullptr && !paused_ && !output_.empty()) {
    listener_->OnOutput(io::Stdio::Stream::kOut, std::exchange(output_, {}));
  }
  if (listener_ != nullptr && !paused_ && on_input_ == nullptr &&
      !std::exchange(output_ended_, true)) {
    listener_->OnOutputEnd();
  }
}

class HostStdio::Provider final : public io::StdioProvider {
 public:
  Provider(HostStdio& host, Process& process)
      : host_(host), process_(process) {}

  absl::StatusOr<std::unique_ptr<io::Stdio>> Open(
      std::optional<io::WindowSize>) override {
    std::erase_if(host_.channels_,
                  [](const auto& entry) { return entry.second.expired(); });
    const int descriptor = host_.next_descriptor_++;
    auto channel = std::make_shared<StdioChannel>(process_);
    host_.channels_[descriptor] = channel;
    return std::unique_ptr<io::Stdio>(std::make_unique<StdioChannel::OwnerEnd>(
        std::move(channel), descriptor));
  }

  // A channel belongs to the process that opened it.
  bool CanHandOverOutput() const override { return false; }

 private:
  HostStdio& host_;
  Process& process_;
};

std::unique_ptr<io::StdioProvider> HostStdio::For(Process& process) {
  return std::make_unique<Provider>(*this, process);
}

std::shared_ptr<StdioChannel> HostStdio::Find(int descriptor) const {
  const auto it = channels_.find(descriptor);
  return it == channels_.end() ? nullptr : it->second.lock();
}

}  // namespace quorate::sim
